// Retention decides how long the files of one volume stay after the store has superseded them. A program that
// copies a running server lists a directory first and reads the files later, so it still needs them.
//
// Owner: the store. Threads: any.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/ids.h"
#include "server/store/space_budget.h"

namespace paddock::store {

class Retention {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Clock = std::function<Time()>;

  // docs/backup.md states these two. The log allocates new segments until it keeps kLogBytes, and that costs
  // more than reusing old ones.
  static constexpr std::chrono::minutes kDuration{10};
  static constexpr uint64_t kLogBytes = uint64_t{1} << 30;

  explicit Retention(Clock clock) : clock_(std::move(clock)) {}

  Time now() const { return clock_(); }
  // The free space above the reserve and its margin.
  void set_spare_bytes(FreeBytes spare) { room_ = kSupersededShare.of(spare); }
  // Keeps nothing for a minute, because a job lacks space.
  void give_way() { resumes_ = now() + std::chrono::minutes(1); }
  // The bytes that the log, or the checkpoint, may keep.
  uint64_t room(Time now) const { return now < resumes_.load() ? 0 : room_.load(); }

 private:
  const Clock clock_;
  std::atomic<uint64_t> room_ = UINT64_MAX;
  std::atomic<Time> resumes_ = Time::min();
};

// A queue of superseded files, the oldest first. It touches no file, and belongs to one thread at a time.
class SupersededFiles {
 public:
  struct Entry {
    std::string path;
    uint64_t bytes = 0;
    Retention::Time since;
    Zxid last = {};  // of a log segment
  };

  void add(Entry file);
  bool has_expired(Retention::Time now, uint64_t room) const;
  // The next file to remove, if any. With a `room` of 0, every file has expired.
  std::optional<Entry> take_expired(Retention::Time now, uint64_t room);
  uint64_t bytes() const { return bytes_; }
  bool empty() const { return files_.empty(); }

 private:
  std::deque<Entry> files_;
  uint64_t bytes_ = 0;
  Retention::Time expired_through_ = Retention::Time::min();  // the `since` up to which a batch reaches
};

}  // namespace paddock::store
