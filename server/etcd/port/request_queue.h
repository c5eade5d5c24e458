// RequestQueue makes the large requests of one thread take turns while memory is short. A request claims its
// whole size before the client may send it, so partly received requests never wait for each other. Until then
// the rest of the request stays with the client, and the other streams of its connection continue.
//
// Owner: CallState. Threads: one, except for PortMemory.
//
// Invariants
// 1. Those of net::FrameBudget: claims are granted in order, and a slow sender soon stops counting.
//    That takes a few seconds if the free memory could not hold all admitted requests.
// 2. A claim that has waited is returned by take_granted() once, unless it is released first.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "protocol/base/time.h"
#include "protocol/etcd/call.h"
#include "server/net/clients/frame_budget.h"

namespace paddock::etcd::port {

// The loop sets both values after each measurement of the memory.
struct PortMemory {
  // For the claims of each thread.
  std::atomic<size_t> budget_bytes = SIZE_MAX;
  // For the buffers that no wait can bound. The threads subtract what they take, so it can be negative.
  std::atomic<int64_t> free_bytes = INT64_MAX / 2;

  void note_resize(size_t before, size_t after) {
    if (before == after) return;
    free_bytes.fetch_add(static_cast<int64_t>(before) - static_cast<int64_t>(after),
                         std::memory_order_relaxed);
  }
  // Whether buffers of one thread that hold `bytes` must not grow. A full server still gives them a few
  // budgets.
  bool refuses(size_t bytes) const {
    constexpr size_t kMaxAssuredBytes = 16 << 20;
    return (bytes > kMaxAssuredBytes || bytes / 4 > budget_bytes) && free_bytes < 0;
  }
};

class RequestQueue {
 public:
  // It must be released before it is destroyed.
  struct Claim : net::FrameBudget::Claim {
    etcd::CallId call;
    bool is_queued = false;
  };

  // Returns false if the claim must wait.
  bool request(Claim& claim, size_t bytes, size_t max_bytes) {
    budget_.set_max_bytes(max_bytes);
    budget_.request(claim, bytes);
    budget_.begin_reading(claim);
    claim.is_queued = claim.is_waiting();
    if (claim.is_queued) {
      queued_.push_back(&claim);
    } else {
      admitted_bytes_ += bytes;
    }
    return !claim.is_queued;
  }
  // The request is complete, and counts until release(). Requires: it is not queued.
  void received(Claim& claim) { budget_.received(claim); }
  void release(Claim& claim) {
    if (std::exchange(claim.is_queued, false)) {
      std::erase(queued_, &claim);
    } else {
      admitted_bytes_ -= claim.bytes;
    }
    budget_.release(claim);
  }

  bool has_granted() const { return !queued_.empty() && !queued_.front()->is_waiting(); }
  // Requires: has_granted().
  etcd::CallId take_granted() {
    Claim& claim = *queued_.front();
    queued_.pop_front();
    claim.is_queued = false;
    admitted_bytes_ += claim.bytes;
    budget_.begin_reading(claim);
    return claim.call;
  }
  // Returns the first call in the queue if requests have been waiting for a second.
  std::optional<etcd::CallId> tick(Instant now, const PortMemory& memory) {
    constexpr int64_t kLongWaitMs = 1000;
    constexpr int64_t kOvercommittedPatienceMs = 1500;
    if (!budget_.has_waiting()) {
      waiting_since_.reset();
      return std::nullopt;
    }
    const Instant since = waiting_since_.value_or(now);
    waiting_since_ = since;
    budget_.set_max_bytes(memory.budget_bytes);
    if (static_cast<int64_t>(admitted_bytes_) < memory.free_bytes / 2 || now >= next_check_) {
      next_check_ = now.plus_ms(kOvercommittedPatienceMs);
      budget_.tick(net::FrameBudget::Clock::time_point(std::chrono::nanoseconds(now.ns)));
    }
    return now >= since.plus_ms(kLongWaitMs) ? std::optional(queued_.front()->call) : std::nullopt;
  }

 private:
  net::FrameBudget budget_{SIZE_MAX};
  std::deque<Claim*> queued_;
  size_t admitted_bytes_ = 0;  // including those of slow senders
  Instant next_check_;
  std::optional<Instant> waiting_since_;
};

}  // namespace paddock::etcd::port
