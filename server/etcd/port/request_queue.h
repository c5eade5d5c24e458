// RequestQueue applies a net::FrameBudget to the large requests of one thread, and tells which calls may
// continue. While a request waits, the other streams of its connection are read.
//
// Owner: CallState. Threads: one, except for PortMemory.
//
// Invariant: a claim that has waited is returned by take_granted() once, unless it is released first.
#pragma once

#include <algorithm>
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
#include "server/net/receive_buffer.h"

namespace paddock::etcd::port {

// The loop sets the values after each measurement of the memory.
struct PortMemory {
  // The arguments of net::FrameBudget::set_limits() for each thread.
  std::atomic<size_t> budget_bytes = SIZE_MAX;
  std::atomic<int64_t> claimable_bytes = INT64_MAX;
  // For the buffers that no wait can bound. The threads subtract what they take, so it can be negative.
  std::atomic<int64_t> free_bytes = INT64_MAX / 2;
  net::BufferPermits buffer_permits;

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
  bool request(Claim& claim, size_t bytes, const PortMemory& memory) {
    budget_.set_limits(memory.budget_bytes, memory.claimable_bytes);
    budget_.request(claim, bytes);
    claim.is_queued = claim.is_waiting();
    if (claim.is_queued) queued_.push_back(&claim);
    return !claim.is_queued;
  }
  // The request is complete, and counts until release(). Requires: it is not queued.
  void received(Claim& claim) { budget_.received(claim); }
  void release(Claim& claim) {
    if (std::exchange(claim.is_queued, false)) std::erase(queued_, &claim);
    budget_.release(claim);
  }

  bool has_granted() const { return queued_.size() > budget_.waiting_count(); }
  // Requires: has_granted().
  etcd::CallId take_granted() {
    const auto found = std::ranges::find_if(queued_, [](const Claim* each) { return !each->is_waiting(); });
    Claim& claim = **found;
    queued_.erase(found);
    claim.is_queued = false;
    return claim.call;
  }
  // Returns the first call in the queue if requests have been waiting for a second.
  std::optional<etcd::CallId> tick(Instant now, const PortMemory& memory) {
    constexpr int64_t kLongWaitMs = 1000;
    if (budget_.waiting_count() == 0) {
      waiting_since_.reset();
      return std::nullopt;
    }
    const Instant since = waiting_since_.value_or(now);
    waiting_since_ = since;
    budget_.set_limits(memory.budget_bytes, memory.claimable_bytes);
    budget_.tick(net::FrameBudget::Clock::time_point(std::chrono::nanoseconds(now.ns)));
    return now >= since.plus_ms(kLongWaitMs) ? std::optional(queued_.front()->call) : std::nullopt;
  }

 private:
  net::FrameBudget budget_{SIZE_MAX};
  std::deque<Claim*> queued_;  // they wait, or were granted and not taken yet
  std::optional<Instant> waiting_since_;
};

}  // namespace paddock::etcd::port
