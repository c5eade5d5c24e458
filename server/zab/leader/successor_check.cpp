#include "server/zab/leader/successor_check.h"

namespace paddock::zab {
namespace {

// A successor may lag by this much and one round trip. The others would have to wait for one that lags more.
constexpr int64_t kMaxLagMs = 300;
// A check ends this long after the last call for it, or after its disk test.
constexpr int64_t kValidMs = 2000;

}  // namespace

bool SuccessorCheck::passes(const Progress& follower, Instant since) {
  const Instant now = context_.now;
  if (!checks_.contains(follower.link()) || checks_[follower.link()].began < since) {
    checks_.erase(follower.link());
    poll(follower);  // cancels an earlier test
    checks_[follower.link()] = {now, round_ + 1, {}, {}, {}, {}};
    poll(follower);
  }
  Check& check = checks_[follower.link()];
  check.expires_at = check.tested_at.value_or(now).plus_ms(kValidMs);
  // Under load, a follower outside the fastest quorum never has every commit, so it gets a fixed target.
  if (now > check.target_until) {
    check.target = memory_.last_committed();
    check.target_until = now.plus_ms(kMaxLagMs + follower.pings.distance_ms());
  }
  return check.tested_at && follower.acks.has_logged(check.target);
}

int64_t SuccessorCheck::test_ms(const Progress& follower) const {
  const auto found = checks_.find(follower.link());
  if (found == checks_.end()) return 0;
  return found->second.tested_at.value_or(context_.now).ms() - found->second.began.ms();
}

void SuccessorCheck::take_report(const Progress& learner, const quorum::PriorityReport& report) {
  const auto found = checks_.find(learner.link());
  if (found == checks_.end() || found->second.tested_at) return;
  if (report.has_tested_disk && report.round >= found->second.round) found->second.tested_at = context_.now;
}

int64_t SuccessorCheck::announce(quorum::PriorityNotice notice) {
  notice.round = ++round_;
  for (const LinkId link : learners_.paddock_links()) send(*learners_.find(link), notice);
  return round_;
}

void SuccessorCheck::send(const Progress& learner, quorum::PriorityNotice notice) {
  if (notice.kind == quorum::PriorityNotice::Kind::poll && checks_.contains(learner.link())) {
    notice.kind = quorum::PriorityNotice::Kind::check;
    notice.server = learner.server();
  }
  learners_.send(learner,
                 encode_packet(PacketType::priority, Zxid{}, quorum::encode_priority_notice(notice)));
}

// The request is repeated, because an announcement cancels the follower's test.
void SuccessorCheck::tick() {
  std::erase_if(checks_, [this](const auto& entry) {
    const Progress* const learner = learners_.find(entry.first);
    return learner == nullptr || !learner->is_active() || context_.now > entry.second.expires_at;
  });
  for (const auto& [link, check] : checks_) {
    if (!check.tested_at) poll(*learners_.find(link));
  }
}

}  // namespace paddock::zab
