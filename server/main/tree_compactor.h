// TreeCompactor returns the memory that deletions have left between the remaining nodes. It runs passes of
// znode::Tree::compact() in slices of half a millisecond, between which the loop serves its clients.
//
// A pass begins when the gaps are an eighth of the tree. Near the memory limit, where they would refuse
// writes, 1/128 of the limit suffices, and the pass takes up to half of the loop's time.
//
// Owner: MemoryGuard. Threads: the loop thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "server/replica/replica.h"

namespace paddock {

class TreeCompactor {
 public:
  // `replica` must outlive the compactor.
  TreeCompactor(boost::asio::io_context& io, replica::Replica& replica) : timer_(io), replica_(replica) {}

  // Call it several times a second, with the memory in use and its limit. 0: there is none.
  void check(int64_t used_bytes, int64_t limit_bytes);

 private:
  using Clock = std::chrono::steady_clock;

  size_t unused_bytes() const { return replica_.state().tree().unused_bytes(); }
  void schedule_slice();
  void run_slice();
  void end_pass();

  boost::asio::steady_timer timer_;
  replica::Replica& replica_;
  bool is_near_limit_ = false;
  size_t lasting_gaps_ = 0;  // bytes that a pass has been unable to free
  Clock::time_point next_pass_;
  // The current pass
  bool is_running_ = false;
  size_t gaps_at_start_ = 0;
  int64_t freed_bytes_ = 0;
  Clock::duration worked_{};
};

}  // namespace paddock
