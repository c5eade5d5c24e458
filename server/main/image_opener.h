// ImageOpener brings the checkpoint up to date before a learner's image of it is opened. The learner receives
// the log after the image too, and may have to hold all of it in memory.
//
// The learner hears nothing meanwhile, so the wait is limited, and an older image serves after it.
//
// Owner: Host. Threads: the loop thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "server/replica/replica.h"
#include "server/store/store.h"

namespace paddock {

class ImageOpener {
 public:
  // The references must outlive it. `step` runs a batch of the host.
  ImageOpener(boost::asio::io_context& io, replica::Replica& replica, store::Store& store,
              std::chrono::milliseconds patience, std::function<void()> step);

  // As Store::read_snapshot(), for the engine's reads.
  void read(const store::SnapshotRead& wanted);

 private:
  void await_checkpoint();

  replica::Replica& replica_;
  store::Store& store_;
  const std::chrono::milliseconds patience_;
  const std::function<void()> step_;
  boost::asio::steady_timer timer_;
  uint64_t newest_id_ = 0;
  std::vector<store::SnapshotRead> waiting_;
  // While timer_ is armed
  bool is_waiting_ = false;
  Zxid wanted_;
  std::chrono::steady_clock::time_point deadline_;
};

}  // namespace paddock
