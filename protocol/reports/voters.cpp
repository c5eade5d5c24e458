#include "protocol/reports/voters.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <utility>

namespace paddock::reports {
namespace {

// Group and weight by id.
std::map<ServerId, std::pair<int64_t, int64_t>> votes_of(const zab::Membership& membership) {
  std::map<ServerId, std::pair<int64_t, int64_t>> votes;
  for (const auto& [id, member] : membership.members) {
    if (member.observer) continue;
    votes[id] = {membership.hierarchical ? member.group : 1, membership.hierarchical ? member.weight : 1};
  }
  return votes;
}

struct VoterGroup {
  int64_t total_weight = 0;
  std::vector<int64_t> weights_up;

  // The heaviest fail first. 0: the group has no majority now.
  size_t failures_to_lose() {
    std::ranges::sort(weights_up, std::greater());
    int64_t left = std::accumulate(weights_up.begin(), weights_up.end(), int64_t{0});
    size_t failures = 0;
    while (failures < weights_up.size() && left > total_weight / 2) left -= weights_up[failures++];
    return failures;
  }
};

bool takes_part_in_votes(const ServerReport& report) {
  return report.id && report.is_serving() && !report.hung_disk &&
         (report.mode == "leader" || report.mode == "follower");
}

// The fewest failures among `up` that end the service; 0 if they cannot serve now. The servers that remain
// keep their `leader`. Without it they need a quorum whose links work in both directions, because any of them
// may have the longest log.
size_t failures_to_outage(const std::vector<Link>& broken, const zab::Membership& membership,
                          std::set<ServerId> up, std::optional<ServerId> leader) {
  constexpr size_t kMaxSearchedVoters = 13;
  if (broken.empty() || up.size() > kMaxSearchedVoters) {
    for (const Link& link : broken) {
      if (up.contains(link.from)) up.erase(link.to);  // gives a lower bound
    }
    return membership.is_quorum(up) ? tolerated_failures(membership, up) + 1 : 0;
  }
  const std::vector<ServerId> ids(up.begin(), up.end());
  std::vector<bool> serves(size_t{1} << ids.size());  // the index has a bit for each server that remains
  size_t fewest = ids.size();
  for (size_t bits = 0; bits < serves.size(); ++bits) {
    std::set<ServerId> left;
    bool has_serving_part = false;
    for (size_t i = 0; i < ids.size(); ++i) {
      if ((bits >> i & 1) == 0) continue;
      left.insert(ids[i]);
      has_serving_part = has_serving_part || serves[bits ^ (size_t{1} << i)];
    }
    const auto is_needed = [&left](const Link& link) {
      return left.contains(link.from) && left.contains(link.to);
    };
    const bool has_leader = (leader && left.contains(*leader)) || std::ranges::none_of(broken, is_needed);
    serves[bits] = has_serving_part || (has_leader && membership.is_quorum(left));
    if (!serves[bits]) fewest = std::min(fewest, ids.size() - left.size());
  }
  return fewest;
}

size_t tolerated_despite(const std::vector<Link>& broken, const zab::Membership& membership,
                         const std::set<ServerId>& up, std::optional<ServerId> leader) {
  return std::max<size_t>(failures_to_outage(broken, membership, up, leader), 1) - 1;
}

enum class VoterPresence : uint8_t { up, away, in_doubt };

// The caller's own failure to reach a voter proves nothing, because a firewall may guard the client port. The
// voter is away if all others fail too. Their successes count only if they are later than the caller's
// attempt.
VoterPresence presence_by_probes(const std::vector<ServerReport>& reports, ServerId id, int64_t waited_ms) {
  VoterPresence presence = VoterPresence::up;
  for (const ServerReport& report : reports) {
    bool is_probed = false;
    bool has_failed = false;
    bool has_answered = false;
    for (const ProbeReport& probe : report.ports.probes) {
      if (probe.server != id.value) continue;
      const bool is_fresh = probe.age_ms < waited_ms;
      is_probed = true;
      has_failed |= probe.result == ProbeReport::Result::failed || (is_fresh && !probe.cause.empty());
      has_answered |= is_fresh && probe.result != ProbeReport::Result::unknown;
    }
    if (!is_probed) continue;
    if (!has_failed && has_answered) return VoterPresence::up;
    if (presence != VoterPresence::in_doubt)
      presence = has_failed ? VoterPresence::away : VoterPresence::in_doubt;
  }
  return presence;
}

VoterPresence presence_of(const std::vector<ServerReport>& reports, ServerId id, int64_t waited_ms) {
  const auto found = std::ranges::find(reports, std::optional(id.value), &ServerReport::id);
  const ServerReport* const own = found == reports.end() ? nullptr : &*found;
  if (own != nullptr && (own->is_serving() || (own->responded && !own->is_listening)))
    return takes_part_in_votes(*own) && !own->drained ? VoterPresence::up : VoterPresence::away;
  for (const ServerReport& report : reports) {
    if (report.learners)
      return std::ranges::count(*report.learners, id.value) > 0 ? VoterPresence::up : VoterPresence::away;
  }
  if (own != nullptr && own->is_listening) return VoterPresence::up;
  const VoterPresence presence = presence_by_probes(reports, id, waited_ms);
  const bool was_asked = own != nullptr && own->source == ServerReport::Source::server;
  return presence == VoterPresence::in_doubt && !was_asked ? VoterPresence::up : presence;
}

}  // namespace

std::optional<zab::Membership> membership_in_force(const std::vector<ServerReport>& reports,
                                                   const std::optional<zab::Membership>& known) {
  // A deposed leader may not have noticed yet.
  const ServerReport* leader = nullptr;
  for (const ServerReport& report : reports) {
    if (!report.is_serving() || report.mode != "leader" || !report.membership) continue;
    if (leader == nullptr || report.zxid > leader->zxid) leader = &report;
  }
  return leader != nullptr ? leader->membership : known;
}

std::vector<zab::Member> all_members(const std::vector<ServerReport>& reports,
                                     const zab::Membership& membership) {
  std::map<ServerId, zab::Member> by_id = membership.members;
  for (const ServerReport& report : reports) {
    if (!report.membership) continue;
    for (const auto& entry : report.membership->members) {
      if (!entry.second.observer) by_id.insert(entry);
    }
  }
  std::vector<zab::Member> members;
  members.reserve(by_id.size());
  for (auto& entry : by_id) members.push_back(std::move(entry.second));
  return members;
}

bool have_same_quorums(const zab::Membership& one, const zab::Membership& other) {
  return votes_of(one) == votes_of(other);
}

// A plain majority is the case of one group in which every voter has the same weight.
size_t tolerated_failures(const zab::Membership& membership, const std::set<ServerId>& up) {
  std::map<int64_t, VoterGroup> groups;
  for (const auto& [id, vote] : votes_of(membership)) {
    const auto [group, weight] = vote;
    if (group == 0 || weight <= 0) continue;
    groups[group].total_weight += weight;
    if (up.contains(id)) groups[group].weights_up.push_back(weight);
  }
  std::vector<size_t> costs;
  costs.reserve(groups.size());
  for (auto& entry : groups) costs.push_back(entry.second.failures_to_lose());
  std::ranges::sort(costs);
  // The quorum ends when half of the groups are lost.
  costs.resize((costs.size() + 1) / 2);
  return std::max<size_t>(std::accumulate(costs.begin(), costs.end(), size_t{0}), 1) - 1;
}

std::optional<FaultTolerance> fault_tolerance(const std::vector<ServerReport>& reports,
                                              const std::optional<zab::Membership>& known) {
  const std::optional<zab::Membership> membership = membership_in_force(reports, known);
  if (!membership) return std::nullopt;
  const auto is_voter = [&](const ServerReport& report) {
    return report.id && membership->is_voter(ServerId{*report.id});
  };
  std::set<ServerId> up;
  std::optional<ServerId> leader;
  for (const ServerReport& report : reports) {
    if (is_voter(report) && report.source == ServerReport::Source::pending) return std::nullopt;
    if (!takes_part_in_votes(report)) continue;
    up.insert(ServerId{report.id.value_or(0)});
    if (report.mode == "leader") leader = ServerId{report.id.value_or(0)};
  }
  if (up.empty()) return std::nullopt;
  FaultTolerance tolerance{membership->voter_count()};
  std::vector<Link> broken;
  for (Link& link : voter_links(reports, *membership)) {
    if (!up.contains(link.from) || !up.contains(link.to)) continue;
    if (link.state == Link::State::not_checked) ++tolerance.unchecked_links;
    if (link.state == Link::State::broken) broken.push_back(std::move(link));
  }
  tolerance.broken_links = broken.size();
  tolerance.failures = tolerated_despite(broken, *membership, up, leader);
  for (const ServerId id : up) tolerance.up += membership->is_voter(id) ? 1 : 0;
  for (const ServerReport& report : reports) {
    if (is_voter(report) && takes_part_in_votes(report) && report.membership &&
        !have_same_quorums(*report.membership, *membership))
      tolerance.failures =
          std::min(tolerance.failures, tolerated_despite(broken, *report.membership, up, leader));
  }
  return tolerance;
}

StopCheck check_stop(const std::vector<ServerReport>& reports, const std::optional<zab::Membership>& known,
                     ServerId server, int64_t waited_ms) {
  const std::optional<zab::Membership> membership = membership_in_force(reports, known);
  StopCheck check;
  if (!membership || !membership->is_voter(server)) return check;
  std::set<ServerId> remaining;
  std::set<ServerId> certain;
  for (const auto& [id, member] : membership->members) {
    if (member.observer || id == server) continue;
    const VoterPresence presence = presence_of(reports, id, waited_ms);
    if (presence == VoterPresence::away) check.away.push_back(id.value);
    if (presence != VoterPresence::away) remaining.insert(id);
    if (presence == VoterPresence::up) certain.insert(id);
  }
  std::optional<ServerId> leader;
  for (const ServerReport& report : reports) {
    if (takes_part_in_votes(report) && report.mode == "leader") leader = ServerId{report.id.value_or(0)};
  }
  std::vector<Link> broken = voter_links(reports, *membership);
  std::erase_if(broken, [&remaining](const Link& link) {
    return link.state != Link::State::broken || !remaining.contains(link.from) ||
           !remaining.contains(link.to);
  });
  check.keeps_quorum = failures_to_outage(broken, *membership, remaining, leader) > 0;
  check.is_pending = check.keeps_quorum && failures_to_outage(broken, *membership, certain, leader) == 0;
  if (!check.keeps_quorum && membership->is_quorum(remaining)) check.broken = std::move(broken);
  return check;
}

std::string tolerance_text(const FaultTolerance& tolerance) {
  const size_t failures = tolerance.failures;
  std::string text =
      fmt::format("{} of {} voter{} {} up. The ensemble tolerates {} failure{}.", tolerance.up,
                  tolerance.voters, tolerance.voters == 1 ? "" : "s", tolerance.up == 1 ? "is" : "are",
                  failures == 0 ? "no" : std::to_string(failures), failures > 1 ? "s" : "");
  const auto add_links = [&](size_t count, std::string_view state) {
    if (count == 0) return;
    text += fmt::format(" {} of {} links {} {}.", count, tolerance.up * (tolerance.up - 1),
                        count == 1 ? "is" : "are", state);
  };
  add_links(tolerance.broken_links, "broken");
  add_links(tolerance.unchecked_links, "not checked");
  return text;
}

}  // namespace paddock::reports
