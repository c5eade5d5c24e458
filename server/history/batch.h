// A Batch is a sequence of records in memory. The recorder hands it to the store, which writes it as one
// block.
//
// Invariants
// 1. A batch holds every record of the transactions after `after`, up to and including `until`. If the next
//    batch does not begin at `until`, the history has a gap.
// 2. A very large transaction is split into a group of batches with the same span. Each but the last has
//    `is_continued`. A group is kept or lost as a whole.
// 3. All transactions of a batch belong to one epoch, and the clock takes no step between them.
// 4. A batch with `after == until` is a marker. It only states where the history begins.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/base/ids.h"
#include "server/history/block_builder.h"

namespace paddock::history {

// The range of a batch, block or segment. The times are readings of the leader's clock, which can go back.
struct Span {
  Zxid after;
  Zxid until;
  int64_t after_ms = 0;
  int64_t until_ms = 0;
  friend bool operator==(const Span&, const Span&) = default;
};

// A discontinuity of the leader's clock between two consecutive transactions.
struct ClockStep {
  int64_t from_ms = 0;
  int64_t to_ms = 0;
  // True: a monotonic clock confirms that the clock was set from `from_ms` to `to_ms`. False: these are the
  // timestamps of the two transactions, and the time between them may really have passed.
  bool is_measured = false;
  friend bool operator==(const ClockStep&, const ClockStep&) = default;
};

// The metadata of a batch and its block, apart from their span.
struct BatchTraits {
  std::optional<ClockStep> step = std::nullopt;  // before the first transaction
  bool is_continued = false;
  bool ends_restore = false;  // the last transaction completes the restore of a backup
};

struct Batch {
  Span span;
  BlockBuilder records;        // see record.h; their base is the beginning of the span
  std::vector<uint64_t> keys;  // key_of() each path, and of the parents of created and deleted nodes
  uint64_t base = 0;           // ResumePoint::base
  BatchTraits traits = {};
  bool is_urgent = false;  // the store writes it without waiting for more
  // Set on a marker if the history skipped the transactions between this zxid and the marker.
  std::optional<Zxid> skipped_after = std::nullopt;
  bool is_skipped_for_corruption = false;  // and not to save memory

  size_t memory_bytes() const {
    return sizeof(Batch) + records.capacity() + keys.capacity() * sizeof(uint64_t);
  }
};

using Batches = std::vector<std::shared_ptr<const Batch>>;  // oldest first

}  // namespace paddock::history
