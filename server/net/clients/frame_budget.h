// FrameBudget bounds the bytes of the large frames that all connections together are receiving. A connection
// claims the length of such a frame before it allocates the buffer, and is not read until the claim is
// granted. The rest of the frame waits in the client's socket.
//
// Owner: ClientServer, or a thread of the etcd port, whose frames are requests. Threads: the owner's.
//
// Invariants
// 1. Claims are granted in the order of their arrival.
// 2. A claim is granted only if it fits into the budget, or if no other claim counts.
// 3. A client that is slow to send its frame delays the others for kPatience at most. Its claim then does not
//    count until the frame is complete. Otherwise a frozen client would stop all large writes.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

namespace paddock::net {

class FrameBudget {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kPatience{300};

  // It must be released before it is destroyed or moved.
  struct Claim {
    enum class Stage { none, waiting, granted, arriving, lapsed, received };
    Stage stage = Stage::none;
    size_t bytes = 0;
    std::optional<Clock::time_point> deadline;  // set while it arrives and others wait

    bool is_waiting() const { return stage == Stage::waiting; }
  };
  using Stage = Claim::Stage;

  explicit FrameBudget(size_t bytes) : max_bytes_(bytes) {}
  void set_max_bytes(size_t bytes) {
    max_bytes_ = bytes;
    grant();
  }

  // Requires: `claim` is empty.
  void request(Claim& claim, size_t bytes) {
    claim = {Stage::waiting, bytes, std::nullopt};
    waiting_.push_back(&claim);
    grant();
  }
  // The connection is being read, so any further delay is its client's. Accepts any claim.
  void begin_reading(Claim& claim) {
    if (claim.stage != Stage::granted) return;
    claim.stage = Stage::arriving;
    arriving_.push_back(&claim);
  }
  // The frame is complete, and counts until release(). Requires: `claim` was granted.
  void received(Claim& claim) {
    if (claim.stage == Stage::lapsed) counted_bytes_ += claim.bytes;
    if (claim.stage == Stage::arriving) std::erase(arriving_, &claim);
    claim.stage = Stage::received;
  }
  // Accepts any claim.
  void release(Claim& claim) {
    if (claim.stage == Stage::none) return;
    if (claim.is_waiting()) {
      std::erase(waiting_, &claim);
    } else {
      received(claim);
      counted_bytes_ -= claim.bytes;
    }
    claim = {};
    grant();
  }

  bool has_waiting() const { return !waiting_.empty(); }
  // Call it regularly while has_waiting().
  void tick(Clock::time_point now) {
    std::erase_if(arriving_, [&](Claim* claim) {
      if (!claim->deadline) claim->deadline = now + kPatience;
      if (now < *claim->deadline) return false;
      claim->stage = Stage::lapsed;
      counted_bytes_ -= claim->bytes;
      return true;
    });
    grant();
  }

 private:
  void grant() {
    for (; !waiting_.empty(); waiting_.pop_front()) {
      Claim& next = *waiting_.front();
      if (counted_bytes_ > 0 && counted_bytes_ + next.bytes > max_bytes_) return;
      counted_bytes_ += next.bytes;
      next.stage = Stage::granted;
    }
  }

  size_t max_bytes_;
  size_t counted_bytes_ = 0;
  std::deque<Claim*> waiting_;
  std::vector<Claim*> arriving_;
};

}  // namespace paddock::net
