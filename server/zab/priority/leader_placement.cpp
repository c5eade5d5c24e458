#include "server/zab/priority/leader_placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace paddock::zab {
namespace {

using quorum::Impairment;
using NoticeKind = quorum::PriorityNotice::Kind;

constexpr int64_t kLongestPollMs = 1000;
constexpr int64_t kFinalCheckMs = 2000;
// A preferred server is overdue after this many delays.
constexpr int64_t kOverdueDelays = 10;
// A transfer would restart the synchronization of a learner, but one that never finishes must not prevent it.
constexpr int64_t kSyncWaitDelays = 8;

const char* impairment_text(Impairment impairment) {
  switch (impairment) {
    case Impairment::none:
      return "";
    case Impairment::stopping:
      return "it is stopping";
    case Impairment::wrong_tree:
      return "its data in memory is wrong";
    case Impairment::low_disk:
      return "its disk is almost full";
    case Impairment::slow_disk:
      return "its disk is slow or hangs";
    case Impairment::low_memory:
      return "it has reached its memory limit";
    case Impairment::restoring:
      return "a snapshot is being restored";
  }
  return "it reports a problem";
}

std::string unreached_text(ServerId server) {
  return fmt::format("it has no connection with server {}", server.value);
}

}  // namespace

void LeaderPlacement::tick(int64_t disk_wait_ms) {
  std::erase_if(peers_, [this](const auto& entry) { return learners_.find(entry.first) == nullptr; });
  if (!is_in_use()) {
    for (const auto& [id, peer] : peers_) learners_.find(id)->rank = {};
    polls_since_.reset();
    check_.reset();
    preferred_.reset();
    return;
  }
  if (!polls_since_) polls_since_ = context_.now;
  priority_.expire_attempts(context_.now);
  for (auto& [id, peer] : peers_) assess(*learners_.find(id), peer);
  std::optional<Obstacle> obstacle = ensemble_obstacle(disk_wait_ms);
  const std::optional<LinkId> chosen = obstacle ? std::nullopt : choose();
  if (chosen) {
    advance_check(*chosen);
  } else {
    check_.reset();
  }
  explain(std::move(obstacle));
  if (check_ || context_.now >= next_poll_) poll();
}

// --- Notices and reports

bool LeaderPlacement::is_in_use() const {
  return priority_.options.priority != PriorityOptions::kDefault ||
         std::ranges::any_of(peers_, [](const auto& entry) {
           return entry.second.report.priority != PriorityOptions::kDefault;
         });
}

int64_t LeaderPlacement::poll_ms() const {
  return std::min<int64_t>(priority_.options.delay_ms / 4, kLongestPollMs);
}

void LeaderPlacement::poll() {
  next_poll_ = context_.now.plus_ms(poll_ms());
  quorum::PriorityNotice notice;
  for (const auto& [id, peer] : peers_) notice.peers.insert(peer.server);
  const int64_t round = parts_.successor_check.announce(notice);
  if (check_ && check_->round == 0) check_->round = round;
}

void LeaderPlacement::take_report(Progress& learner, quorum::PriorityReport report) {
  const auto [entry, is_new] = peers_.try_emplace(learner.link());
  Peer& peer = entry->second;
  peer.server = learner.server();
  if (is_new) peer.first_report = peer.stable_since = context_.now;
  if (is_new || report.round != 0) peer.answered_at = context_.now;
  // The next report may withdraw the impairment before the next tick.
  if (report.impairment != Impairment::none) peer.stable_since = context_.now;
  for (const ServerId from : report.heard) {
    if (context_.configs.find(from) != nullptr) peer.probes[from] = {report.round, context_.now};
  }
  learner.rank.priority = report.priority;
  peer.report = std::move(report);
}

// A leader with a wrong tree also chooses its successor, but not on an operator's request.
void LeaderPlacement::note_requested_transfer(ServerId successor) {
  if (is_in_use() && !context_.is_state_suspect)
    parts_.successor_check.announce({.kind = NoticeKind::manual, .server = successor, .peers = {}});
}

// --- The state of each learner

// Notices travel after the transactions, so a late answer also reveals an observer that lags.
bool LeaderPlacement::lags(const Progress& learner, const Peer& peer) const {
  constexpr int64_t kLagMs = PriorityState::kMaxLagMs;
  const Instant answered_at = std::max(peer.answered_at, polls_since_.value_or(context_.now));
  if (context_.now > answered_at.plus_ms(poll_ms() + context_.limits.heartbeat_ms + kLagMs)) return true;
  const int64_t distance_ms = learner.pings.distance_ms();
  return distance_ms > kLagMs || learner.pings.round_trip_us() > (kLagMs + distance_ms) * 1000 ||
         learner.acks.is_late(kLagMs + distance_ms, context_.now);
}

// A server that the configuration does not name has no address to probe.
bool LeaderPlacement::must_reach(const Peer& peer, const Peer& other) const {
  return other.server != peer.server && context_.configs.find(other.server) != nullptr;
}

LeaderPlacement::Probe LeaderPlacement::last_exchange(const Peer& peer, const Peer& other) {
  const auto there = other.probes.find(peer.server);
  const auto back = peer.probes.find(other.server);
  if (there == other.probes.end() || back == peer.probes.end()) return {};
  return {std::min(there->second.round, back->second.round), std::min(there->second.at, back->second.at)};
}

void LeaderPlacement::assess(Progress& learner, Peer& peer) {
  std::string problem = impairment_text(peer.report.impairment);
  if (problem.empty() && lags(learner, peer)) problem = "it lags behind the leader";
  // One attempt remains after any restart during the probation, so only a second one shows a fault.
  learner.rank = {problem.empty() && attempts_of(peer) < 2, 0, peer.report.priority};

  const int64_t probe_timeout_ms = 3 * (poll_ms() + context_.limits.heartbeat_ms) + PriorityState::kMaxLagMs;
  const Instant polls_since = polls_since_.value_or(context_.now);
  for (const auto& [id, other] : peers_) {
    if (!must_reach(peer, other) || lags(*learners_.find(id), other)) continue;
    const Instant last =
        std::max({last_exchange(peer, other).at, peer.first_report, other.first_report, polls_since});
    if (context_.now <= last.plus_ms(probe_timeout_ms)) continue;
    --learner.rank.reach;
    if (problem.empty()) problem = unreached_text(other.server);
  }
  if (learner.is_draining()) problem = "it is drained";
  // The delay also follows a change of priorities, which reaches the servers one by one.
  const bool is_candidate = learner.is_voter() && outranks_leader(peer);
  if (problem.empty() && is_candidate && context_.now > polls_since) return;
  peer.stable_since = context_.now;
  peer.last_problem = std::move(problem);
}

bool LeaderPlacement::outranks_leader(const Peer& peer) const {
  return peer.report.priority > priority_.options.priority && context_.configs.is_voter(peer.server) &&
         context_.configs.may_lead(peer.server);
}

int32_t LeaderPlacement::attempts_of(const Peer& peer) const {
  return priority_.attempts.count(peer.server, peer.report.priority);
}

Instant LeaderPlacement::due_at(const Peer& peer) const {
  const int32_t doublings = std::min(attempts_of(peer), PriorityState::kMaxDelayDoublings);
  return peer.stable_since.plus_ms(int64_t{priority_.options.delay_ms} << doublings);
}

// --- The decision

std::optional<LeaderPlacement::Obstacle> LeaderPlacement::ensemble_obstacle(int64_t disk_wait_ms) const {
  if (context_.now < manual_until_) {
    const int64_t left_s = (manual_until_.ms() - context_.now.ms() + 999) / 1000;
    return Obstacle{fmt::format("a manual transfer stands for another {} s", left_s), false};
  }
  if (context_.is_draining) return Obstacle{"the leader is being drained", false};
  if (priority_.impairment == Impairment::restoring)
    return Obstacle{impairment_text(Impairment::restoring), false};
  if (context_.configs.is_pending()) return Obstacle{"a reconfiguration is in progress"};
  if (disk_wait_ms > PriorityState::kMaxLagMs) return Obstacle{"the leader's disk is slow or hangs"};
  const bool awaits_syncs =
      context_.now < blocked_since_.plus_ms(kSyncWaitDelays * priority_.options.delay_ms);
  std::optional<Obstacle> found;
  learners_.for_each([&](const Progress& learner) {
    if (found) return;
    if (!learner.is_active() || context_.configs.is_recovering(learner.server())) {
      if (awaits_syncs && learner.takes_broadcast()) found = Obstacle{"another server is synchronizing"};
      return;
    }
    const auto about = [&](const char* what, bool is_fault) {
      found = Obstacle{fmt::format("server {} {}", learner.server().value, what), is_fault};
    };
    const auto entry = peers_.find(learner.link());
    if (!learner.features().is_paddock)
      return about("is Apache ZooKeeper and would disconnect its clients", false);
    if (entry == peers_.end()) return about("has not reported a priority", false);
    const quorum::PriorityReport& report = entry->second.report;
    if (report.has_apache_observers) return about("has observers that are Apache ZooKeeper", false);
    if (report.impairment == Impairment::slow_disk) return about("has a slow or hung disk", true);
    if (lags(learner, entry->second)) about("lags behind the leader", true);
  });
  return found;
}

// A candidate waits for a better one that is due soon, which saves a second transfer. A better one that keeps
// failing is due later each time, so the wait is at most one more delay.
std::optional<LinkId> LeaderPlacement::choose() const {
  std::optional<Instant> first_due;
  for (const auto& [id, peer] : peers_) {
    if (due_at(peer) <= context_.now) first_due = std::min(first_due.value_or(context_.now), due_at(peer));
  }
  if (!first_due) return std::nullopt;
  const Instant limit = std::max(context_.now, first_due->plus_ms(priority_.options.delay_ms));
  const auto best = std::ranges::max_element(peers_, {}, [&](const auto& entry) {
    const Peer& peer = entry.second;
    return std::tuple(due_at(peer) <= limit, peer.report.priority, -due_at(peer).ns, peer.server);
  });
  return due_at(best->second) <= context_.now ? std::optional(best->first) : std::nullopt;
}

void LeaderPlacement::advance_check(LinkId chosen) {
  if (!check_ || check_->link != chosen) {
    check_ = Check{chosen, context_.now};
    return;
  }
  const Check check = *check_;
  Peer& peer = peers_.at(chosen);
  const Progress& candidate = *learners_.find(chosen);
  std::string missing = missing_probes(peer, check.round);
  if (!parts_.successor_check.passes(candidate, check.began))
    missing = "it lags behind the leader, or its disk is slow or hangs";
  if (missing.empty() && parts_.transfer.request_to(peer.server, check.began, Reason::priority_transfer))
    return begin_transfer(peer);
  if (context_.now < check.began.plus_ms(kFinalCheckMs + 2 * candidate.pings.distance_ms())) return;
  check_.reset();
  peer.stable_since = context_.now;
  peer.last_problem = missing.empty() ? "its followers would be no quorum" : std::move(missing);
}

// The answer to the first round still lists probes from before the check.
std::string LeaderPlacement::missing_probes(const Peer& peer, int64_t first_round) const {
  for (const auto& [id, other] : peers_) {
    if (must_reach(peer, other) && last_exchange(peer, other).round <= first_round)
      return unreached_text(other.server);
  }
  return {};
}

void LeaderPlacement::begin_transfer(Peer& peer) {
  priority_.attempts.add(peer.server, peer.report.priority, context_.now);
  ++priority_.transfers;
  parts_.out.report(PriorityEvent{PriorityEvent::Kind::transfer, peer.server.value, attempts_of(peer), {}});
  parts_.successor_check.announce(
      {NoticeKind::transfer, 0, peer.server, attempts_of(peer), peer.report.priority, {}});
  check_.reset();
  peer.stable_since = context_.now;
  peer.last_problem.clear();
}

// --- Status

void LeaderPlacement::explain(std::optional<Obstacle> obstacle) {
  const auto best = std::ranges::max_element(peers_, {}, [this](const auto& entry) {
    const Peer& peer = entry.second;
    return std::tuple(outranks_leader(peer), !learners_.find(entry.first)->is_draining(),
                      peer.report.priority, peer.server);
  });
  if (best == peers_.end() || !outranks_leader(best->second)) return preferred_.reset();
  const Peer& peer = best->second;
  const bool is_drained = learners_.find(best->first)->is_draining();
  if (is_drained || (!obstacle && peer.stable_since == context_.now && !peer.last_problem.empty()))
    obstacle = Obstacle{peer.last_problem, !is_drained};
  if (!obstacle) {
    const int64_t left_s = std::max<int64_t>(1, (due_at(peer).ms() - context_.now.ms() + 999) / 1000);
    std::string reason = fmt::format("it must stay stable for another {} s", left_s);
    if (attempts_of(peer) > 0) reason += fmt::format(" (earlier attempts: {})", attempts_of(peer));
    if (!peer.last_problem.empty()) reason += fmt::format(" (last problem: {})", peer.last_problem);
    obstacle = Obstacle{std::move(reason)};
  }
  if (!preferred_ || !obstacle->is_fault) blocked_since_ = context_.now;
  const bool is_overdue = context_.now > blocked_since_.plus_ms(kOverdueDelays * priority_.options.delay_ms);
  if (is_overdue && preferred_ && !preferred_->is_overdue)
    parts_.out.report(PriorityEvent{PriorityEvent::Kind::overdue, peer.server.value, 0, obstacle->reason});
  preferred_ = PreferredLeader{peer.server.value, std::move(obstacle->reason), is_overdue};
}

}  // namespace paddock::zab
