#include "server/replica/guards/state_guard.h"

#include <algorithm>

namespace paddock::replica {
namespace {

// A peer that has not reported its condition after this time is taken for one that never does.
constexpr int64_t kConditionWaitMs = 2000;
// How long a corrupt quorum waits for the other voters before it serves again.
constexpr int64_t kCorruptQuorumWaitMs = 60'000;
// A finding within this time of the last one counts as a repetition.
constexpr int64_t kRepetitionMs = 600'000;
constexpr int kMaxReloads = 3;
constexpr int64_t kFirstCopyPauseMs = 1000;
constexpr int kMaxCopyPauseDoublings = 9;
constexpr size_t kCheckSliceBytes = 128 << 10;

}  // namespace

// --- Findings

void StateGuard::examine(Instant now) {
  if (!has_new_corruption()) return;
  if (now >= std::exchange(found_at_, now).plus_ms(kRepetitionMs)) reloads_ = copies_ = 0;
  has_finding_ = true;
  step_ = Step::leave_role;
  waiting_since_ = now;
  check_.reset();
  peers_.own().found_at = machine_.state().last_applied();
  peers_.own().checked_at = Zxid{-1};
  ++counts_.corruptions;
  events_.push_back({IntegrityEvent::Kind::found, machine_.state().corruption()});
  publish();
}

void StateGuard::tolerate(const char* reason) {
  if (!machine_.has_tree()) return;
  is_tolerated_ = true;
  ++counts_.tolerated;
  events_.push_back({IntegrityEvent::Kind::tolerated, reason});
  publish();
}

void StateGuard::publish() {
  machine_.deltas().hold(is_suspect());
  peers_.own().tree = has_finding_ ? Tree::corrupt : Tree::sound;
  peers_.own().is_tolerated = is_tolerated_;
}

void StateGuard::role_began(Instant now) {
  waiting_since_ = now;
  if (step_ == Step::await_role) step_ = Step::none;
}

void StateGuard::state_replaced(bool is_reload, Instant now) {
  if (!has_finding_) return;
  if (!is_tolerated_) {
    ++counts_.repairs;
    const std::string how = is_reload ? "reloaded from this server's files" : "copied from the leader";
    events_.push_back({IntegrityEvent::Kind::repaired, how});
  }
  has_finding_ = is_tolerated_ = false;
  step_ = Step::none;
  publish();
  examine(now);
}

void StateGuard::reload_failed(Instant now) {
  examine(now);
  step_ = Step::none;
  events_.push_back({IntegrityEvent::Kind::reload_failed, {}});
}

IntegrityStatus StateGuard::status() const {
  IntegrityStatus status = counts_;
  status.is_wrong = has_finding();
  return status;
}

// --- The check of the memory

void StateGuard::consider_check() {
  if (check_ || has_finding_) return;
  const Zxid applied = machine_.state().last_applied();
  bool is_wanted = std::ranges::any_of(peers_.learners(), [&](const auto& entry) {
    const quorum::Condition& learner = entry.second.condition;
    return learner.tree == Tree::corrupt && learner.found_at > peers_.own().checked_at &&
           learner.found_at <= applied;
  });
  // Memory that has failed in one place may have failed in others.
  if (const uint64_t faults = engine_.status().cache_faults();
      std::exchange(cache_faults_, faults) != faults) {
    ++counts_.corruptions;
    ++counts_.repairs;
    // With push_back(), gcc 12 reports an overflow that cannot happen.
    events_.insert(events_.end(),
                   {{IntegrityEvent::Kind::found, "a cached transaction has changed in memory"},
                    {IntegrityEvent::Kind::repaired, "the cache was emptied"}});
    is_wanted = true;
  }
  if (!is_wanted) return;
  check_.emplace();
  check_began_at_ = applied;
}

void StateGuard::check_memory() {
  if (!check_) return;
  const znode::StateCheck::Result result = check_->step(machine_.state(), kCheckSliceBytes);
  if (result == znode::StateCheck::Result::intact) peers_.own().checked_at = check_began_at_;
  if (result != znode::StateCheck::Result::running) check_.reset();
}

// --- Repairs

void StateGuard::repair(Now now) {
  if (machine_.is_replacing()) return;
  consider_check();
  if (step_ == Step::leave_role) {
    step_ = Step::await_role;
    if (reloads_++ < kMaxReloads) engine_.reload_state();
    return engine_.leave_role(now);
  }
  if (!is_suspect() || step_ != Step::none || !server_.has_leader) return;
  server_.is_leader ? repair_as_leader(now.monotonic) : repair_as_learner(now);
}

void StateGuard::repair_as_leader(Instant now) {
  std::vector<std::pair<Tree, ServerId>> better;
  std::vector<ServerId> silent;
  for (const ServerId id : engine_.status().configs().everyone()) {
    if (id == server_.self || !engine_.status().configs().is_voter(id) ||
        !engine_.status().configs().may_lead(id))
      continue;
    const quorum::Condition* const theirs = peers_.of_learner(id);
    if (theirs == nullptr) {
      silent.push_back(id);
    } else if (theirs->tree != Tree::corrupt) {
      better.emplace_back(theirs->tree, id);
    }
  }
  if (better.empty() && silent.empty()) return tolerate("there is no intact replica");
  std::ranges::sort(better);
  // Waiting for its disk test gives a follower time to report the same finding.
  for (const auto& [tree, id] : better) {
    if (engine_.transfer_leadership_to(id, waiting_since_.plus_ms(1))) return;
  }
  if (!better.empty() || now < waiting_since_.plus_ms(kConditionWaitMs)) return;
  // An earlier version can be named as the successor. Apache servers must hold an election.
  for (const zab::EngineMetrics::Peer& peer : engine_.status().metrics().peers) {
    if (std::ranges::count(silent, peer.server) == 0) continue;
    const bool is_late = now >= waiting_since_.plus_ms(kConditionWaitMs * 3 / 2);
    if (!engine_.transfer_leadership_to(peer.server, waiting_since_) && is_late)
      engine_.transfer_leadership();
    return;
  }
  if (now >= waiting_since_.plus_ms(kCorruptQuorumWaitMs)) tolerate("no intact replica is connected");
}

void StateGuard::repair_as_learner(Now now) {
  if (const auto& source = peers_.source()) {
    if (source->is_tolerated && source->tree == Tree::corrupt)
      return tolerate("the leader has no intact replica either");
    const bool is_usable = source->tree == Tree::sound || source->is_tolerated;
    if (!is_usable || source->checked_at < peers_.own().found_at) return;
  } else if (now.monotonic < waiting_since_.plus_ms(kConditionWaitMs)) {
    return;
  }
  if (now.monotonic < next_copy_ || !engine_.request_snapshot(machine_.state().corruption(), now)) return;
  next_copy_ = now.monotonic.plus_ms(kFirstCopyPauseMs << std::min(copies_++, kMaxCopyPauseDoublings));
}

}  // namespace paddock::replica
