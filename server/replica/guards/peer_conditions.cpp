#include "server/replica/guards/peer_conditions.h"

#include <algorithm>
#include <utility>

namespace paddock::replica {

const quorum::Condition* PeerConditions::of_learner(ServerId server) const {
  for (const auto& [link, learner] : learners_) {
    if (learner.server == server) return &learner.condition;
  }
  return nullptr;
}

void PeerConditions::take(const zab::FromLearner& packet) {
  const auto condition = quorum::decode_condition(packet.data.view());
  if (!condition) return;
  learners_[packet.link] = {packet.learner, *condition};
  owes_reply_ = owes_reply_ || condition->wants_reply;
}

void PeerConditions::take(const zab::FromLeader& packet) {
  const auto condition = quorum::decode_condition(packet.data.view());
  if (!condition) return;
  source_ = condition;
  owes_reply_ = owes_reply_ || condition->wants_reply;
}

void PeerConditions::forget_closed_links() {
  if (learners_.empty()) return;
  const std::vector<LinkId> open = engine_.status().paddock_learners();
  std::erase_if(learners_, [&](const auto& entry) { return std::ranges::count(open, entry.first) == 0; });
}

void PeerConditions::role_ended() {
  source_.reset();
  learners_.clear();
  sent_ = {};
  own_.comparison = {};
  owes_reply_ = false;
}

void PeerConditions::flush(Instant now) {
  // The repetition reaches learners that have joined meanwhile.
  constexpr int64_t kRepeatMs = 200;
  const bool has_problem = !own_.is_healthy() || own_.comparison.is_wanted || own_.comparison.requested;
  const bool is_due = own_ != sent_ || (has_problem && now >= sent_at_.plus_ms(kRepeatMs));
  if (!std::exchange(owes_reply_, false) && !is_due) return;
  quorum::Condition message = sent_ = own_;
  message.wants_reply = is_due && has_problem;
  if (is_due) sent_at_ = now;
  constexpr auto kType = quorum::PacketType::condition;
  const Bytes data(quorum::encode_condition(message));
  if (engine_.status().has_paddock_leader()) engine_.send_to_leader(kType, Zxid{}, data, {});
  for (const LinkId link : engine_.status().paddock_learners())
    engine_.send_to_learner(link, kType, Zxid{}, data);
}

}  // namespace paddock::replica
