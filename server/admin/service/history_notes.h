// HistoryNotes: tells the log what keeps this server from serving, if that is its history or the others':
// once, and again later, ever more seldom.
//
// Owner: the host. Loop thread.
#pragma once

#include <cstdint>

#include "protocol/base/time.h"
#include "server/replica/options.h"
#include "server/zab/engine.h"

namespace paddock {

class HistoryNotes {
 public:
  // To be called with every tick.
  void look(const zab::Engine& engine, const replica::ReplicaOptions& options, Instant now);

 private:
  zab::WaitReason seen_;
  Instant due_;
  int64_t pause_ms_ = 0;
};

}  // namespace paddock
