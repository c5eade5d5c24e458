#include "protocol/reports/setting_findings.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <tuple>

#include "protocol/reports/replica_comparison.h"

namespace paddock::reports {
namespace {

enum class Match : uint8_t { equal, different, unknown };

using Matcher = std::function<Match(const SharedSettings&, const SharedSettings&)>;
// Whether the first server has the better value, however many servers have the other.
using Precedence = bool (*)(const SharedSettings&, const SharedSettings&);

Match match_if(bool is_equal) {
  return is_equal ? Match::equal : Match::different;
}

Match match_rounds(const SharedSettings& one, const SharedSettings& other) {
  return one.ca_round && other.ca_round ? match_if(one.ca_round == other.ca_round) : Match::unknown;
}

Match match_passwords(const SharedSettings& one, const SharedSettings& other) {
  const SuperPasswordChecksums& first = one.super_password;
  const SuperPasswordChecksums& second = other.super_password;
  if (first.algorithm.empty() && second.algorithm.empty()) return Match::equal;
  if (!first.algorithm.empty() && !second.algorithm.empty() && first.algorithm != second.algorithm)
    return Match::unknown;
  for (const auto& [secret, checksum] : first.by_secret) {
    if (const auto found = second.by_secret.find(secret); found != second.by_secret.end())
      return match_if(found->second == checksum);
  }
  return Match::unknown;
}

Match match_administrators(const SharedSettings& one, const SharedSettings& other) {
  return match_if(one.administrators == other.administrators);
}

Match match_buffers(const SharedSettings& one, const SharedSettings& other) {
  return match_if(one.max_buffer == other.max_buffer);
}

bool has_later_round(const SharedSettings& one, const SharedSettings& other) {
  return one.ca_round && other.ca_round &&
         std::tie(one.ca_round->not_before, one.ca_round->number) >
             std::tie(other.ca_round->not_before, other.ca_round->number);
}

bool has_larger_buffer(const SharedSettings& one, const SharedSettings& other) {
  return one.max_buffer > other.max_buffer;
}

bool has_no_precedence(const SharedSettings&, const SharedSettings&) {
  return false;
}

std::ptrdiff_t count_matches(const SharedSettings& settings, const std::vector<ServerReport>& all,
                             const Matcher& match, Match wanted) {
  return std::ranges::count_if(all, [&](const ServerReport& other) {
    return other.settings && match(settings, *other.settings) == wanted;
  });
}

// The servers that a server should agree with, and does not.
struct Reference {
  const SharedSettings& settings;
  std::string servers;  // "servers 1, 2"
};

std::optional<Reference> find_reference(const SharedSettings& own, const std::vector<ServerReport>& all,
                                        const Matcher& match, Precedence precedes) {
  const auto is_better = [&](const SharedSettings& one, const SharedSettings& other) {
    if (precedes(one, other) || precedes(other, one)) return precedes(one, other);
    return count_matches(one, all, match, Match::equal) > count_matches(other, all, match, Match::equal);
  };
  const SharedSettings* best = nullptr;
  for (const ServerReport& other : all) {
    if (!other.settings || match(own, *other.settings) != Match::different) continue;
    if (best == nullptr || is_better(*other.settings, *best)) best = &*other.settings;
  }
  if (best == nullptr || is_better(own, *best)) return std::nullopt;
  std::vector<int64_t> ids;
  for (const ServerReport& other : all) {
    if (other.settings && match(*best, *other.settings) == Match::equal) ids.push_back(other.id.value_or(0));
  }
  std::ranges::sort(ids);
  return Reference{*best, fmt::format("server{} {}", ids.size() > 1 ? "s" : "", fmt::join(ids, ", "))};
}

void compare_ca_round(const SharedSettings& own, const std::vector<ServerReport>& all,
                      const ServerFindings& out) {
  const auto reference = find_reference(own, all, match_rounds, has_later_round);
  if (!reference) return;
  const int64_t round = reference->settings.ca_round.value_or(CaRound()).number;
  out.add(
      Condition::ca_round_differs, Severity::warning, fmt::format("lacks round {} of --new-ca", round),
      fmt::format("lacks round {} of `paddock init --new-ca`, unlike {}, so it {}", round, reference->servers,
                  round == 3 ? "still accepts the keys of the old CAs" : "is not ready for the next round"),
      fmt::format("Run its `install.sh --restart`. If that is refused, run `paddock init DIR --new-ca "
                  "--round {}` and the commands that it prints.",
                  round));
}

// Servers with different rounds trust different CAs, which needs no second finding.
void compare_trusted_cas(const SharedSettings& own, const std::vector<ServerReport>& all,
                         const ServerFindings& out) {
  std::vector<std::string> stores;
  std::string servers;
  for (const auto& entry : own.trusted_cas) {
    const auto match = [&store = entry.first](const SharedSettings& one, const SharedSettings& other) {
      if (!one.trusted_cas.contains(store) || !other.trusted_cas.contains(store) ||
          match_rounds(one, other) == Match::different)
        return Match::unknown;
      return match_if(one.trusted_cas.at(store) == other.trusted_cas.at(store));
    };
    const auto reference = find_reference(own, all, match, has_no_precedence);
    if (!reference) continue;
    stores.push_back(entry.first);
    if (servers.empty()) servers = reference->servers;
  }
  if (stores.empty()) return;
  out.add(Condition::cas_differ, Severity::info, "other CAs",
          fmt::format("trusts other CAs than {} in {}", servers, fmt::join(stores, ", ")),
          "If that is not intended, give all servers the same trust stores, and reload them.");
}

// A server that does not serve reports no version. Paddock's response then has the lines of `srvr more`.
bool runs_apache(const ServerReport& report) {
  if (!report.version.empty()) return !runs_paddock(report);
  return report.instance.empty() && report.error.find("not currently serving") != std::string::npos;
}

}  // namespace

// Apache ZooKeeper does not report its own limit, so only the form of the setting tells.
void check_max_buffer(const ServerReport& report, const Reports& reports, const ServerFindings& out) {
  if (!report.raised_max_buffer || std::ranges::none_of(reports, runs_apache)) return;
  const int64_t bytes = *report.raised_max_buffer;
  out.add(
      Condition::max_buffer_differs, Severity::warning, "jute.maxbuffer above Apache's",
      fmt::format("has jute.maxbuffer={} from a setting that Apache ZooKeeper ignores, so one large write "
                  "can stop the Apache members",
                  bytes),
      fmt::format("Start all servers of both kinds with -Djute.maxbuffer={}, or remove the setting.", bytes));
}

// Apache ZooKeeper could not resume a session with a secret password. Isolation has a warning of its own.
// A server that waits has no sessions, and its notes must end with the command that the operator copies.
void check_session_secret(const ServerReport& report, const Reports& reports, const ServerFindings& out) {
  if (!report.is_serving() || !report.ports.lacks_session_secret || report.ports.isolation.is_in_use() ||
      std::ranges::any_of(reports, runs_apache))
    return;
  out.add(Condition::no_session_secret, Severity::info, "no session secret",
          "authenticates its clients, but any of them can compute a session's password and end that session",
          "Set sessionSecretFile, without the line `zookeeper`; see docs/security.md#session-passwords.");
}

void compare_shared_settings(const ServerReport& report, const std::vector<ServerReport>& all,
                             const ServerFindings& out) {
  if (!report.settings) return;
  const SharedSettings& own = *report.settings;
  compare_ca_round(own, all, out);
  // Round 3 changes the password.
  if (const auto reference = find_reference(own, all, match_passwords, has_later_round)) {
    out.add(Condition::super_password_differs, Severity::warning, "another super password",
            fmt::format("has another super password than {}, so an old password may still work",
                        reference->servers),
            "With `paddock init`, run each server's `install.sh --restart`. Otherwise give all servers the "
            "same DigestAuthenticationProvider.superDigest, and restart them one at a time.");
  }
  if (const auto reference = find_reference(own, all, match_administrators, has_no_precedence)) {
    out.add(Condition::administrators_differ, Severity::warning, "other administrators",
            fmt::format("has other administrators than {}, so a removed one may still be a super user",
                        reference->servers),
            "With `paddock init`, run each server's install.sh. Otherwise give all servers the same "
            "superUser lines, and reload them. Restart those that then log restart_needed.");
  }
  if (const auto reference = find_reference(own, all, match_buffers, has_larger_buffer)) {
    const int64_t bytes = reference->settings.max_buffer;
    out.add(Condition::max_buffer_differs, Severity::warning, "lower jute.maxbuffer",
            fmt::format("has jute.maxbuffer={}, which is lower than on {}, so one large write can "
                        "disconnect it from the ensemble",
                        own.max_buffer, reference->servers),
            fmt::format("Set jute.maxbuffer={} in its zoo.cfg, and restart it.", bytes));
  }
  compare_trusted_cas(own, all, out);
}

UncheckedSettings unchecked_settings(const ServerReport& report, const std::vector<ServerReport>& all) {
  if (all.size() < 2 || !report.responded) return {};
  if (!report.settings) {
    return {{"ca_round", "super_password", "administrators", "max_buffer"},
            "The round of --new-ca, the super password, the administrators and jute.maxbuffer are not "
            "checked, because Apache ZooKeeper and earlier releases do not report them. Compare the servers' "
            "files."};
  }
  const SharedSettings& own = *report.settings;
  // If two servers cannot be compared, the cause is the one that can be compared with fewer others.
  const auto unknowns = count_matches(own, all, match_passwords, Match::unknown);
  for (const ServerReport& other : all) {
    if (&other == &report || !other.settings || match_passwords(own, *other.settings) != Match::unknown ||
        count_matches(*other.settings, all, match_passwords, Match::unknown) > unknowns)
      continue;
    const std::string& algorithm = own.super_password.algorithm;
    const std::string& others = other.settings->super_password.algorithm;
    const bool has_other_algorithm = !algorithm.empty() && !others.empty() && algorithm != others;
    const int64_t id = other.id.value_or(0);
    const std::string cause =
        own.super_password.by_secret.empty() ? "the server has no session secret. Set sessionSecretFile"
        : has_other_algorithm
            ? fmt::format("server {} has another digest algorithm. Give all servers the same digestAlg", id)
            : fmt::format("it shares no session secret with server {}. Give all servers the same one", id);
    return {{"super_password"}, fmt::format("The super password is not checked, because {}.", cause)};
  }
  return {};
}

}  // namespace paddock::reports
