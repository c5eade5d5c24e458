#include "server/zab/learner/leader_link.h"

#include <algorithm>
#include <utility>

namespace paddock::zab {
namespace {

// A leader opens its port a few milliseconds after its election.
constexpr int64_t kRetryMs = 5;
// A link that has served for this long has recovered from earlier failures.
constexpr int64_t kStableLinkMs = 10'000;

}  // namespace

LeaderLink::LeaderLink(const Parts& parts, ServerId leader, bool observes, bool needs_leader)
    : parts_(parts), leader_(leader), observes_(observes), needs_leader_(needs_leader) {
  parts_.failures.follow(leader_);
  const int64_t delay_ms =
      std::max(observes_ ? parts_.masters.connect_delay_ms() : 0, parts_.failures.delay_ms(leader_));
  began_ = turn_began_ = retry_at_ = parts_.context.now.plus_ms(delay_ms);
  choose_master();
  if (delay_ms == 0) connect();
}

// If no follower has opened its port for a long time, none of them serves observers.
void LeaderLink::choose_master() {
  const Context& context = parts_.context;
  const bool is_late = context.now > began_.plus_ms(context.limits.connect_ms / 2);
  master_ = observes_ && !needs_leader_ && !is_late
                ? parts_.masters.next(context.configs, leader_)
                : ObserverMasterSelector::leader_itself(context.configs, leader_);
}

void LeaderLink::connect() {
  const Instant now = parts_.context.now;
  if (observes_ && parts_.masters.is_used() && now >= turn_began_.plus_ms(ObserverMasterSelector::kTurnMs)) {
    choose_master();
    turn_began_ = now;
  }
  if (parts_.context.configs.find(master_.server) == nullptr)
    return parts_.end.set(Reason::leader_not_member);
  id_ = parts_.out.connect(master_.server, master_.addresses);
  is_open_ = true;
}

void LeaderLink::tick() {
  if (parts_.context.now > deadline()) return parts_.end.set(Reason::connect_timeout, "within initLimit");
  if (!is_open_ && parts_.context.now >= retry_at_) connect();
}

Instant LeaderLink::wake_at() const {
  const Instant expiry{deadline().ns + 1};
  return is_open_ ? expiry : std::min(retry_at_, expiry);
}

void LeaderLink::note_down() {
  if (!std::exchange(is_open_, false)) return;
  if (is_connected_)
    return parts_.end.set(Reason::connection_closed, error_.empty() ? "its connection was closed" : error_);
  // A refused connection has no error and is no failure: the leader has not opened its port yet.
  const bool is_failure = !error_.empty();
  if (is_failure) parts_.failures.leader_failed(leader_, std::exchange(error_, {}));
  retry_at_ =
      parts_.context.now.plus_ms(std::max(kRetryMs, is_failure ? parts_.failures.delay_ms(leader_) : 0));
}

void LeaderLink::read_features(const QuorumPacket& packet) {
  features_.read(packet);
  features_ = features_.common_with(parts_.context.features);
}

// An established link that ends without a known cause has not failed, because leaders come and go.
void LeaderLink::close() {
  using Severity = Transition::Severity;
  const Severity severity = parts_.end.transition().severity;
  std::string rejection = severity == Severity::rejection ? parts_.end.text() : "";
  const std::string& cause = rejection.empty() ? error_ : rejection;
  if (established_at_ && (cause.empty() || parts_.context.now >= established_at_->plus_ms(kStableLinkMs)))
    parts_.failures.clear();
  const bool has_failed = severity != Severity::normal || (is_connected_ && !is_open_);
  if (has_failed && (!established_at_ || !cause.empty())) parts_.failures.leader_failed(leader_, cause);
  if (is_open_) parts_.out.command(CloseLink{id_, std::move(rejection)});
}

}  // namespace paddock::zab
