// Registers: a few nodes that all clients write, and read freshly, through whichever server they have.
//   C15  all that was asked of such a node has an order that explains every answer, and in which each request
//        takes effect between its call and its answer
// The judge knows nothing of zxids, nor of what the other checkers know.
#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/base/random.h"
#include "tests/support/registers/history.h"
#include "tests/sim/client_history.h"
#include "tests/sim/coverage.h"
#include "tests/sim/workload.h"

namespace paddock::sim {

class Registers {
 public:
  // What a client asks for at this moment; Operation::recorded is its number.
  Request next(Random& random);
  // Requires: a server has answered.
  void answered(size_t number, const Answer& heard);
  // C15, at the end of a run.
  void judge(Coverage& coverage) const;

 private:
  registers::History history_;
  uint64_t written_ = 0;  // data so far: none is written twice
};

}  // namespace paddock::sim
