// The log after the checkpoint can be hundreds of MiB, so a start holds only its end in memory. TailCollector
// selects that end while recovery verifies the log, and read_unloaded() reads the rest again for the replay.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/store/contract.h"
#include "server/store/env.h"
#include "server/store/log/wal_segment.h"

namespace paddock::store {

// Invariant: uncommitted records stay in memory, and so does everything from the first reconfiguration on,
// whatever their size. The engine decides about both.
class TailCollector {
 public:
  explicit TailCollector(size_t max_bytes) : max_bytes_(max_bytes) {}

  // `committed`: the commit point that the record's group has noted.
  void add(Zxid zxid, std::string_view txn, Zxid committed);
  std::vector<Append> take_records();
  const std::optional<UnloadedTail>& unloaded() const { return unloaded_; }

 private:
  const size_t max_bytes_;
  std::deque<Append> records_;
  size_t bytes_ = 0;
  std::optional<UnloadedTail> unloaded_;
};

// Passes the records to `take` in order, about 1 MiB at a time. It opens a segment only while that has a
// record which `take` has not received, so the log may meanwhile be purged up to any record that it has.
Status read_unloaded(Env& env, std::span<const Segment> segments, const UnloadedTail& tail,
                     const std::function<void(std::span<const Append>)>& take);

}  // namespace paddock::store
