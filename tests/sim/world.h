// World: everything that one seed makes, and what its parts find each other by.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "protocol/membership/membership.h"
#include "tests/sim/coverage.h"
#include "tests/sim/knobs.h"
#include "tests/sim/net.h"
#include "tests/sim/quorum_oracle.h"
#include "tests/sim/registers.h"
#include "tests/sim/scheduler.h"
#include "tests/sim/trace.h"

namespace paddock::sim {

class ElectionMesh;
class Observer;
class Rules;
class Server;

// The end of a fault that lasts longer than any run.
inline constexpr Instant kForever{INT64_MAX / 2};

struct World {
  const Knobs knobs;
  const zab::Membership membership;  // empty: one server
  Trace& trace;
  Coverage coverage;
  // Whose disk has lost what it held, and that is not up to date since: up to where it held all.
  std::map<ServerId, Zxid> damaged;
  Scheduler scheduler;
  Net net;
  std::vector<std::unique_ptr<Server>> servers;  // server i has id i + 1, except in a voter-change run
  std::unique_ptr<ElectionMesh> mesh;
  std::unique_ptr<Rules> rules;  // null in an operator run
  Observer* observer = nullptr;
  Registers registers;
  QuorumOracle oracle;  // allows nobody without Knobs::has_oracle
  bool quiet = false;    // clients ask for nothing more
  bool settled = false;  // nor for another configuration
  // Java peers or an operator discard committed transactions, so the chronicle does not apply.
  bool has_lost_writes = false;
  // For whoever lies in wait: this server has worked a batch off, and nothing of it has left. May be null.
  std::function<void(Server&)> on_step;

  World(const Knobs& drawn, Trace& told, Random random);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // Runs all events up to `end`.
  void run_until(Instant end);
  Server& server(ServerId id);
  // Whether they are one of every configuration that may count for somebody: the last one committed, and
  // those that are logged behind it. The voter that the oracle allows is one by itself.
  bool is_quorum(const std::set<ServerId>& servers) const;
  // By the last configuration committed.
  bool is_voter(ServerId id) const;
  template <class... Args>
  void tell(fmt::format_string<Args...> format, Args&&... args) {
    trace.tell(scheduler.now(), format, std::forward<Args>(args)...);
  }
};

}  // namespace paddock::sim
