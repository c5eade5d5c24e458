#include "protocol/reports/replica_comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <string>

#include "protocol/base/text.h"
#include "protocol/json/document.h"

namespace paddock::reports {
namespace {

std::optional<int64_t> number_field(const json::Document& object, const char* key) {
  const auto found = object.find(key);
  if (found == object.end() || !found->is_number_integer()) return std::nullopt;
  return found->get<int64_t>();
}

// With digest.enabled=false, ZooKeeper lists zeros and counts no mismatch.
bool has_disabled_digests(const Replica& replica) {
  return replica.digests && !replica.digests->empty() && replica.digests->rbegin()->second == 0;
}

// Nothing: they have no zxid in common.
std::optional<bool> have_equal_digests(const Replica& a, const Replica& b) {
  if (!a.digests || !b.digests || has_disabled_digests(a) || has_disabled_digests(b)) return std::nullopt;
  for (auto entry = a.digests->rbegin(); entry != a.digests->rend(); ++entry) {
    if (const auto found = b.digests->find(entry->first); found != b.digests->end())
      return found->second == entry->second;
  }
  return std::nullopt;
}

class ReplicaComparison {
 public:
  ReplicaComparison(const std::vector<ServerReport>& reports, const std::vector<Replica>& replicas)
      : reports_(reports), replicas_(replicas) {}

  void add_findings(const Replica& replica, std::vector<Finding>& findings) const {
    const std::vector<const Replica*> others = differing(replica);
    const auto is_no_more_isolated = [&](const Replica* other) {
      return differing(*other).size() <= others.size();
    };
    if (std::ranges::any_of(others, is_no_more_isolated)) {
      findings.push_back(difference(replica, others));
    } else if (others.empty() && !runs_paddock(report(replica)) && !was_compared(replica)) {
      findings.push_back(not_compared(replica));
    }
  }

 private:
  const ServerReport& report(const Replica& replica) const { return reports_.at(replica.index); }
  bool leads(const Replica& replica) const { return report(replica).mode == "leader"; }

  std::optional<bool> matches_leader(const Replica& replica) const {
    const auto sends_no_digests = [this](const Replica& one) {
      return leads(one) && has_disabled_digests(one);
    };
    if (has_disabled_digests(replica) || std::ranges::any_of(replicas_, sends_no_digests))
      return std::nullopt;
    return leads(replica) ? std::optional(true) : replica.matches_leader;
  }

  // Nothing: there is no evidence. Paddock servers compare their data among themselves.
  std::optional<bool> are_equal(const Replica& a, const Replica& b) const {
    if (&a == &b || (runs_paddock(report(a)) && runs_paddock(report(b)))) return std::nullopt;
    if (a.count && b.count && a.count->zxid == b.count->zxid && a.count->nodes != b.count->nodes)
      return false;
    const std::optional<bool> a_matches = matches_leader(a);
    const std::optional<bool> b_matches = matches_leader(b);
    const bool have_one_leader = !leads(a) || !leads(b);
    if (have_one_leader && a_matches && b_matches && (*a_matches || *b_matches))
      return *a_matches == *b_matches;
    return have_equal_digests(a, b);
  }

  std::vector<const Replica*> differing(const Replica& replica) const {
    std::vector<const Replica*> others;
    for (const Replica& other : replicas_) {
      if (are_equal(replica, other) == false) others.push_back(&other);
    }
    return others;
  }

  // A Paddock follower checks each transaction of its leader, and reports a difference itself.
  bool was_compared(const Replica& replica) const {
    const auto is_paddock_learner = [](const ServerReport& one) {
      return runs_paddock(one) && (one.mode == "follower" || one.mode == "observer");
    };
    if (matches_leader(replica) == true &&
        (!leads(replica) || std::ranges::any_of(reports_, is_paddock_learner)))
      return true;
    return std::ranges::any_of(replicas_,
                               [&](const Replica& other) { return are_equal(replica, other).has_value(); });
  }

  Finding difference(const Replica& replica, const std::vector<const Replica*>& others) const {
    std::vector<std::string_view> names;
    names.reserve(others.size());
    for (const Replica* other : others) names.emplace_back(report(*other).server);
    return {
        Condition::replicas_differ,
        replica.index,
        Severity::warning,
        fmt::format("data differs from {}", fmt::join(names, " and ")),
        fmt::format("Server {} has other data than {}.", report(replica).server, fmt::join(names, " and ")),
        fmt::format("Compare them with `paddock -s {} diff / zk://{}/`, and repair the wrong one before you "
                    "replace a server. See docs/migrating.md#compare-the-replicas.",
                    report(replica).server, names.front())};
  }

  Finding not_compared(const Replica& replica) const {
    const auto allows_both = [](const Replica& one) { return one.digests && one.has_mismatch_count; };
    const bool is_allowed = std::ranges::all_of(replicas_, allows_both);
    std::string note = "whitelist hash and mntr";
    std::string remedy = "Add hash and mntr to 4lw.commands.whitelist on all servers";
    if (is_allowed) {
      note = "no digests";
      remedy = "The servers need digest.enabled=true and a recent write.";
    } else if (replica.admin_port == 0) {
      note += ", or use --admin-port";
      remedy +=
          ", or name the port of their AdminServer with --admin-port. Digests exist from ZooKeeper 3.6.";
    } else if (replica.admin_error.empty()) {
      remedy += ". Digests exist from ZooKeeper 3.6.";
    } else {
      note = fmt::format("no AdminServer on port {}; {}", replica.admin_port, note);
      remedy =
          fmt::format("Its AdminServer was not found on port {}: {}. {}, and restart them one at a time.",
                      replica.admin_port, replica.admin_error, remedy);
    }
    return {Condition::unexamined,
            replica.index,
            Severity::info,
            "data not compared: " + note,
            fmt::format("The data of server {} could not be compared with the other servers' data.",
                        report(replica).server),
            remedy};
  }

  const std::vector<ServerReport>& reports_;
  const std::vector<Replica>& replicas_;
};

}  // namespace

bool runs_paddock(const ServerReport& report) {
  return report.version.find("-paddock-") != std::string::npos;
}

DigestsByZxid parse_digests(std::string_view hash_response) {
  DigestsByZxid digests;
  const auto add = [&digests](std::optional<int64_t> zxid, std::optional<int64_t> digest) {
    if (zxid && digest) digests[*zxid] = *digest;
  };
  const auto json = json::read_or_null(hash_response, json::kResponse);
  if (const auto list = json.find("digests"); list != json.end()) {
    for (const json::Document& entry : *list) add(number_field(entry, "zxid"), number_field(entry, "digest"));
    return digests;
  }
  for (const std::string_view line : split(hash_response, '\n')) {
    if (const auto fields = parts_of(line, ':'); fields.size() == 2)
      add(parse_number(fields[0], 16), parse_number(fields[1]));
  }
  return digests;
}

// A Prometheus provider reports counters with a fraction, and from ZooKeeper 3.10 with the suffix _total.
std::optional<int64_t> parse_mismatch_count(std::string_view mntr_response) {
  const size_t name = mntr_response.find("digest_mismatches_count");
  if (name == std::string_view::npos) return std::nullopt;
  std::string_view line = mntr_response.substr(name);
  line = line.substr(0, line.find_first_of(",\n"));
  const size_t digit = line.find_first_of("0123456789");
  if (digit == std::string_view::npos) return std::nullopt;
  const double count = std::strtod(std::string(line.substr(digit)).c_str(), nullptr);
  constexpr double kMaxCount = 1e18;
  if (count > kMaxCount) return std::nullopt;
  return static_cast<int64_t>(count);
}

std::vector<Finding> compare_replicas(const std::vector<ServerReport>& reports,
                                      const std::vector<Replica>& replicas) {
  std::vector<Finding> findings;
  const ReplicaComparison comparison(reports, replicas);
  for (const Replica& replica : replicas) comparison.add_findings(replica, findings);
  return findings;
}

}  // namespace paddock::reports
