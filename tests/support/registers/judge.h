// judge(): is a history linearizable? Can each request be given one moment between its call and its answer,
// so that all answers are right? Requests without an answer may have taken effect at any moment since their
// call, or never.
//
// The search is that of Wing and Gong with Lowe's memory of what was tried. Nodes are judged one by one,
// which is as good as all at once (Herlihy and Wing). What remains of the usual explosion are requests
// without an answer: those that nobody can tell apart are tried in one order alone.
#pragma once

#include <cstdint>
#include <string>

#include "tests/support/registers/history.h"

namespace paddock::registers {

struct Verdict {
  enum class Kind {
    linearizable,
    impossible,
    undecided,  // the limit was reached
  } kind = Kind::linearizable;
  std::string why = {};  // impossible: the node, and the answer that fits nowhere
};

// `most_steps`: for each node. A million takes about a second.
Verdict judge(const History& history, uint64_t most_steps = 2'000'000);

}  // namespace paddock::registers
