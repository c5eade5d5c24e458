// Events of the ZooKeeper front end for the operator's log, as values. The host limits their rate.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>

#include "protocol/base/ids.h"
#include "protocol/client/opcode.h"
#include "protocol/client/records.h"

namespace paddock::zookeeper {

// A client has named another ensemble, and was disconnected.
struct UnknownEnsemble {
  std::string name;
  std::string address;  // the client's
};

// A response may exceed its client's limit.
struct LargeAnswer {
  client::OpCode type = client::OpCode::error;
  std::string path;  // empty: the request has none
  size_t bytes = 0;
  size_t limit = 0;
  enum class Outcome {
    sent,
    above_maximum,  // refused with an error
    closed          // a multiRead above the maximum closes the connection
  } outcome = Outcome::sent;
  SessionId session;
  std::string address;
};

// An ACL or the super digest has the hash that ZooKeeper computes for a client's password in the C locale.
struct LossyDigest {
  std::string user;
  std::string address;
};

// A login has the super user's name and another password, and got no identity.
struct WrongSuperPassword {
  std::string user;
  std::string address;
};

struct SaslFailure {
  std::string reason;
  std::string address;
};

// A request was refused because of a limit.
struct LimitReached {
  const char* key = "";  // the setting
  int64_t limit = 0;
  std::string address;
  const char* advice = nullptr;  // null: none
};

// A client was refused. It sees at most that its connection closes.
struct ClientRefused {
  enum class Why {
    ahead,        // it has seen a later zxid than this server has
    read_only,    // it does not accept a read-only server
    unproved,     // it has sent a request before the required authentication
    wrong_proof,  // its authentication has failed, with a scheme other than SASL
    no_login,     // it tries SASL, which is not configured
    throttled,    // too many clients connect at a time
    not_serving,  // the server serves no clients
    drained,      // the server is about to be stopped
    protocol,     // it needs a variant of the protocol that only ClickHouse Keeper has
  };
  static constexpr size_t kWays = 9;
  Why why = Why::ahead;
  std::string detail;
  std::string address;
};

// A client was silent for longer than its session's timeout.
struct SessionExpired {
  SessionId session;
  std::string address;  // empty: it had no connection to this server any more
};

// A step of the server's maintenance.
struct MaintenanceStep {
  client::MaintenanceStage stage = client::MaintenanceStage::in_service;
  int64_t clients = 0;   // that are left
  std::string asked_by;  // the operator's address
};

// Linearizable reads wait for transactions, because the leader may answer a sync without asking a quorum.
struct ReadsByTransactions {
  ServerId leader;
};

// A leader change has closed client connections (requests/failover.h).
struct FailoverClosed {
  std::string_view reason;  // of static storage
  int64_t connections = 0;
};

// This server has closed connections whose sessions it can no longer renew (sessions/response_gate.h).
struct CutOffClosed {
  int64_t connections = 0;
  int64_t unconfirmed_ms = 0;  // since a leader with a quorum was last known to hear this server
};

// The leader does not prepare ClickHouse Keeper's writes, so this server announces only the read flags.
struct KeeperWritesUnavailable {
  ServerId leader;
  int64_t closed_connections = 0;  // which had seen all flags
};

using Remark = std::variant<UnknownEnsemble, LargeAnswer, SaslFailure, LimitReached, ClientRefused,
                            SessionExpired, MaintenanceStep, ReadsByTransactions, FailoverClosed,
                            CutOffClosed, KeeperWritesUnavailable, LossyDigest, WrongSuperPassword>;

}  // namespace paddock::zookeeper
