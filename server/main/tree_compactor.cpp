#include "server/main/tree_compactor.h"

#include <algorithm>

#include "protocol/reports/memory_levels.h"
#include "server/system/process.h"

namespace paddock {
namespace {

constexpr std::chrono::microseconds kCompactionSlice{500};
constexpr size_t kSmallestGaps = 8 << 20;
constexpr size_t kSmallestGapsNearLimit = 512 << 10;

}  // namespace

void TreeCompactor::check(int64_t used_bytes, int64_t limit_bytes) {
  is_near_limit_ = limit_bytes > 0 && used_bytes > limit_bytes / 3 * memory_levels::kTreeCompactionThirds;
  if (is_running_) return;
  const size_t gaps = unused_bytes();
  lasting_gaps_ = std::min(lasting_gaps_, gaps);
  const size_t wanted = is_near_limit_
                            ? std::max(static_cast<size_t>(limit_bytes / 128), kSmallestGapsNearLimit)
                            : std::max(replica_.state().tree().heap_bytes() / 8, kSmallestGaps);
  if (gaps - lasting_gaps_ < wanted || Clock::now() < next_pass_) return;
  is_running_ = true;
  gaps_at_start_ = gaps;
  freed_bytes_ = 0;
  worked_ = {};
  schedule_slice();
}

void TreeCompactor::schedule_slice() {
  timer_.expires_after(is_near_limit_ ? kCompactionSlice : 4 * kCompactionSlice);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) run_slice();
  });
}

void TreeCompactor::run_slice() {
  const auto gaps_before = static_cast<int64_t>(unused_bytes());
  const Clock::time_point begin = Clock::now();
  bool continues = replica_.compact_tree();
  while (continues && Clock::now() - begin < kCompactionSlice) continues = replica_.compact_tree();
  // More would be time in which another process had the processor.
  worked_ += kCompactionSlice;
  freed_bytes_ += gaps_before - static_cast<int64_t>(unused_bytes());
  continues ? schedule_slice() : end_pass();
}

// Deletions may have left new gaps behind the pass, so only a futile pass shows which gaps last.
void TreeCompactor::end_pass() {
  is_running_ = false;
  const bool was_futile = freed_bytes_ < static_cast<int64_t>(gaps_at_start_ / 4);
  lasting_gaps_ = was_futile ? gaps_at_start_ : 0;
  next_pass_ = Clock::now() + 2 * worked_;
  if (freed_bytes_ > 0) trim_memory();
}

}  // namespace paddock
