// ScrubLedger: where the store's threads leave findings and requests for the scrubber's thread.
//
// Owner: the store. Threads: any. No other lock is taken while its own is held.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/scrub/scrub_status.h"

namespace paddock::store {

class ScrubLedger {
 public:
  enum class Job : uint8_t { check_log, reclaim };

  void note(ScrubEvent event) {
    const std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
    changed_.notify_all();
  }
  void note_corrupt(StoredPart part, const Fault& fault) {
    note({ScrubEvent::Kind::corrupt, part, fault.message});
  }
  void note_repaired_at_once(StoredPart part, const Fault& fault) {
    const std::lock_guard lock(mutex_);
    events_.push_back({ScrubEvent::Kind::corrupt, part, fault.message});
    events_.push_back({ScrubEvent::Kind::repaired, part});
    changed_.notify_all();
  }
  std::vector<ScrubEvent> take_events() {
    const std::lock_guard lock(mutex_);
    return std::exchange(events_, {});
  }

  void request(Job job) {
    const std::lock_guard lock(mutex_);
    jobs_.insert(job);
    is_woken_ = true;
    changed_.notify_all();
  }
  // True once after each request.
  bool take(Job job) {
    const std::lock_guard lock(mutex_);
    return jobs_.erase(job) > 0;
  }

  void wake() {
    const std::lock_guard lock(mutex_);
    is_woken_ = true;
    changed_.notify_all();
  }
  // Returns early after an event, a request or wake().
  void wait(std::chrono::steady_clock::duration longest) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, longest, [this] { return is_woken_ || !events_.empty(); });
    is_woken_ = false;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<ScrubEvent> events_;
  std::set<Job> jobs_;
  bool is_woken_ = false;
};

}  // namespace paddock::store
