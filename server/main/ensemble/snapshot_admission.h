// SnapshotAdmission refuses a leader's snapshot that does not fit the disk, and spaces out the next attempts.
// The server keeps running with the data that it has.
//
// The leader's tree may shrink at any time, and only a new transfer reveals that. The pauses therefore grow
// to a minute, or to four times the duration of a transfer. A pause ends as soon as the missing space is
// free.
//
// Owner: Peers. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "server/store/store.h"

namespace paddock {

class SnapshotAdmission {
 public:
  // `store` must outlive it.
  explicit SnapshotAdmission(store::Store& store) : store_(store) {}

  // Whether this server may connect to `leader`. Another leader may not need to send a snapshot.
  bool may_connect(ServerId leader, Instant now) const;
  void connecting(ServerId leader, Instant now);
  void received(uint64_t bytes) { received_bytes_ += bytes; }
  // Call it before the engine gets the last piece, and after the store has got all others. It logs a refusal.
  // When space is short, it waits for the disk.
  bool admit(uint64_t last_piece_bytes, Instant now);
  // Describes the last refusal to the operator.
  const std::string& reason() const { return reason_; }

 private:
  store::Store& store_;
  ServerId leader_;
  Instant connected_at_;
  uint64_t received_bytes_ = 0;
  ServerId refused_leader_;
  Instant retry_at_;
  int64_t pause_ms_ = 0;         // 0: the last snapshot was admitted
  bool lacked_nothing_ = false;  // the last refusal only asked for another attempt
  uint64_t sufficient_free_bytes_ = 0;
  std::string reason_;
};

}  // namespace paddock
