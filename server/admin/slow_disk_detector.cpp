#include "server/admin/slow_disk_detector.h"

#include <utility>

namespace paddock::admin {
namespace {

constexpr int64_t kSlowDiskSampleMs = 1000;
constexpr int64_t kSlowDiskWindowMs = 30'000;
constexpr int64_t kSlowDiskRecoveryMs = 15'000;
// The least number of slow seconds in the window, and the least sum of their waits.
constexpr int64_t kSlowDiskSeconds = 3;
constexpr int64_t kSlowDiskWaitMs = 5000;

}  // namespace

void SlowDiskDetector::SlowSeconds::add(int64_t waited_ms, Instant now) {
  seconds_.push_back({now, waited_ms});
  while (now > seconds_.front().at.plus_ms(kSlowDiskWindowMs)) seconds_.pop_front();
}

std::optional<int64_t> SlowDiskDetector::SlowSeconds::mean_ms(Instant now) const {
  const auto count = static_cast<int64_t>(seconds_.size());
  if (count < kSlowDiskSeconds || now > seconds_.back().at.plus_ms(kSlowDiskRecoveryMs)) return std::nullopt;
  int64_t waited_ms = 0;
  for (const Second& second : seconds_) waited_ms += second.waited_ms;
  return waited_ms >= kSlowDiskWaitMs ? std::optional(waited_ms / count) : std::nullopt;
}

void SlowDiskDetector::note_backlog(bool is_delayed, Instant now) {
  if (delayed_since_) delayed_ns_ += now.ns - delayed_since_->ns;
  delayed_since_ = is_delayed ? std::optional(now) : std::nullopt;
}

void SlowDiskDetector::sample(int64_t slow_groups, int64_t slow_groups_us, Instant now) {
  if (sampled_at_ && now < sampled_at_->plus_ms(kSlowDiskSampleMs)) return;
  const int64_t passed_ms = now.ms() - std::exchange(sampled_at_, now).value_or(now).ms();
  const int64_t groups = slow_groups - std::exchange(slow_groups_, slow_groups);
  const int64_t groups_us = slow_groups_us - std::exchange(slow_groups_us_, slow_groups_us);
  if (groups > 0) syncs_.add(groups_us / groups / 1000, now);
  note_backlog(delayed_since_.has_value(), now);
  const int64_t delayed_ms = std::exchange(delayed_ns_, 0) / 1'000'000;
  if (delayed_ms > 0 && delayed_ms >= passed_ms * 9 / 10) delays_.add(delayed_ms, now);
}

}  // namespace paddock::admin
