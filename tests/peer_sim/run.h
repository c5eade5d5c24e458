// One run of the simulator of peer identity. docs/internals/simulation.md describes its steps and its rules.
#pragma once

#include <cstdint>
#include <cstdio>
#include <optional>
#include <set>
#include <string>

#include "tests/sim/violation.h"

namespace paddock::peer_sim {

struct RunOptions {
  uint64_t seed = 1;
  // The exceptions of docs/failure-model.md. With either, a run may break I1, and checks nothing else.
  bool has_unreachable_rival = false;
  bool has_followed_clone = false;
  std::FILE* live = nullptr;  // receives the trace
  std::FILE* tail = nullptr;  // receives its end after a violation
};

struct RunResult {
  std::optional<sim::Violation> violation;
  uint64_t hash = 0;
  int64_t virtual_ms = 0;
  uint64_t commits = 0;
  std::set<std::string> coverage;
};

RunResult run(const RunOptions& options);

}  // namespace paddock::peer_sim
