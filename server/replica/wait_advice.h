// Tells the operator why a server waits and what ends the wait, and decides whether it may force a recovery.
// Pure.
//
// Invariants
// 1. The steps that lose nothing come first. A command that can lose writes comes last, with its condition.
// 2. Only the server with the newest reachable data prints the command that forces a recovery, and only if
//    it would accept that command and the reachable voters would then serve.
#pragma once

#include <map>
#include <set>
#include <string>

#include "server/replica/options.h"
#include "server/zab/engine.h"

namespace paddock::replica {

// For every message of an empty server that has heard of data.
inline constexpr const char* kNoBootstrapRemark =
    "This server starts no new cluster, even after a restart, until its data directory is wiped or restored";

// One server's view of the ensemble at one moment.
struct WaitState {
  struct Server {
    zab::LogSummary log;
    bool is_voter = true;
    bool can_lead = true;
    bool has_leader = false;  // it leads, follows or observes
  };
  zab::WaitReason reason;
  ServerId self;
  std::map<ServerId, Server> reachable;  // with this server
  std::set<ServerId> missing;            // the voters that are not reachable
  bool has_quorum = false;               // of reachable voters, whatever their data
  std::string data_dir;
  std::string log_dir;  // empty: data_dir
  bool has_seen_data = false;
};

WaitState wait_state(const zab::Engine& engine, const ReplicaOptions& options);

// The cause and the remedy, as one line without a final period. Empty if nothing is wrong.
std::string explain(const WaitState& state);
// The same, and cheap if nothing is wrong.
std::string explain_wait(const zab::Engine& engine, const ReplicaOptions& options);

// Why this server must not force a recovery now, and what to do instead. Empty: it may.
std::string obstacle_to_recovery(const WaitState& state);
// Describes the writes that a forced recovery on this server may lose.
std::string risk_of_recovery(const WaitState& state);
// Describes the operator's next step after it.
std::string step_after_recovery(const WaitState& state);

}  // namespace paddock::replica
