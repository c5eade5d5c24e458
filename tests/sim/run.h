// Run: one seed from its first event to its verdict. A safety phase with faults, in which nothing may go
// wrong; then an outage, in which one healthy quorum must commit (outage.h); then a liveness phase without
// faults, in which everything must go right within a bound (Z13): a new write is answered, every server
// serves, and all come to the same state.
#pragma once

#include <cstdint>
#include <cstdio>
#include <optional>
#include <span>
#include <string>

#include "tests/sim/coverage.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

struct RunOptions {
  uint64_t seed = 0;
  int voters = 0;              // 0: as the seed says
  bool operators = false;      // a run of operator_run.h, whatever the seed
  std::FILE* trace = nullptr;  // where to tell it
  std::FILE* tail = nullptr;   // where to print the last of it when a rule is broken
  bool slow = false;           // a run of slow_run.h, whatever the seed
  bool etcd = false;           // an ordinary run with etcd clients, whatever the seed
  bool sessions = false;       // a run of session_run.h, whatever the seed
  bool outages = false;        // a short safety phase and more voters, whatever the seed
  bool memory_faults = false;  // an ordinary run in which bits also change in the trees
  bool planned_stops = false;  // a run of planned_stop_run.h, whatever the seed
  bool migration = false;      // a run of migration_run.h, whatever the seed
  bool members = false;        // an operator run that uses etcd's member API, whatever the seed
  bool priorities = false;     // a run of priority_run.h, whatever the seed
  bool promotions = false;     // a run of promotion_run.h, whatever the seed
  bool divergence = false;     // a run of divergence_run.h, whatever the seed
  bool voter_changes = false;  // a run of voter_change_run.h
  // An ordinary run with these, whatever the seed
  bool observer_masters = false;
  bool oracle = false;
  bool reconfigurations = false;
  // Not 0: an ordinary run keeps the knobs of its seed, and has other faults and requests. That finds a rare
  // situation again after a change has altered the seed's trace.
  int variation = 0;
};

// A kind of run that the command line can select for all seeds.
struct Mode {
  const char* name;  // of its flag
  bool RunOptions::*is_selected;
  const char* help;
};
std::span<const Mode> all_modes();

struct RunResult {
  std::optional<Violation> violation;
  std::string knobs;
  uint64_t hash = 0;
  int64_t virtual_ms = 0;
  uint64_t events = 0;
  // What came about
  size_t servers = 0;
  size_t answers = 0;
  size_t writes = 0;
  size_t committed = 0;
  size_t elections = 0;
  size_t snapshots = 0;
  size_t truncations = 0;
  size_t faults = 0;
  size_t reconfigurations = 0;
  int64_t recovery_ms = 0;  // of the liveness phase
  Coverage coverage;
};

RunResult run(const RunOptions& options);

}  // namespace paddock::sim
