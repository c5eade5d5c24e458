#include "server/zab/broadcast/follower_commit.h"

#include <algorithm>

namespace paddock::zab {

void FollowerCommit::note_activated(const Progress& learner) {
  if (learner.features().follower_commit) {
    supporters_.insert(learner.server());
  } else {
    supporters_.erase(learner.server());
  }
}

void FollowerCommit::forget(const Progress& learner) {
  orphaned_ = std::max(orphaned_, learner.announcement.announced);
}

bool FollowerCommit::is_enabled() const {
  if (!context_.features.follower_commit || !learners_.confirmed_at()) return false;
  if (context_.configs.is_pending()) return false;
  return std::ranges::all_of(context_.configs.committed().members, [this](const auto& entry) {
    const auto& [id, member] = entry;
    return member.observer || id == context_.self() || supporters_.contains(id);
  });
}

// The committed configuration decides every announced write that is not committed yet (invariant 1).
bool FollowerCommit::is_quorum_with(ServerId follower) const {
  return context_.configs.is_quorum_of(context_.configs.committed(), {context_.self(), follower});
}

void FollowerCommit::announce() {
  learners_.for_each([this](Progress& learner) {
    const Zxid zxid = std::min(learner.announcement.forwarded, disk_.last_logged());
    if (zxid <= learner.announcement.announced || zxid <= memory_.last_committed()) return;
    if (!learner.is_active_voter() || !is_enabled() || !is_quorum_with(learner.server())) return;
    learner.announcement.announced = zxid;
    announced_ = std::max(announced_, zxid);
    learners_.send(learner, encode_packet(PacketType::leader_ack, zxid));
  });
}

// A follower sends its ACK before it commits, and its answer to a PING does not overtake an ACK.
uint64_t FollowerCommit::settled_round() const {
  if (may_have_lost_ack()) return 0;
  uint64_t round = UINT64_MAX;
  learners_.for_each([&](const Progress& learner) {
    if (learner.announcement.announced > memory_.last_committed())
      round = std::min(round, learner.round.answered);
  });
  return round;
}

// An Apache follower can acknowledge NEWLEADER before its log is durable, so it gets only committed entries.
Zxid FollowerCommit::sync_end(const Progress& learner) const {
  if (!learner.features().is_paddock) return {};
  if (context_.configs.is_recovering(learner.server())) return announced_;
  return learner.is_voter() && is_quorum_with(learner.server()) ? announced_ : Zxid{};
}

}  // namespace paddock::zab
