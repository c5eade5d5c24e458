// Remarks: what an operator should hear of, as values. Whoever runs the replica puts them into the log, as
// often as is good for it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>

#include "protocol/base/ids.h"
#include "protocol/client/opcode.h"
#include "protocol/client/records.h"
#include "znode/quotas/quota_excess.h"

namespace paddock::replica {

// A client asked for another ensemble than this one, and was sent away.
struct UnknownEnsemble {
  std::string name;
  std::string address;  // the client's
};

// An answer was, or would have been, larger than its client may take.
struct LargeAnswer {
  client::OpCode type = client::OpCode::error;
  std::string path;  // empty: the request has none
  size_t bytes = 0;
  size_t limit = 0;
  enum class Outcome {
    sent,
    refused,
    above_maximum
  } outcome = Outcome::sent;  // both latter: an error instead
  SessionId session;
  std::string address;
};

// A client could not prove by SASL who it is.
struct SaslFailure {
  std::string reason;
  std::string address;
};

// A client was refused what it asked for, for it, or all, have enough of it.
struct LimitReached {
  const char* key = "";  // the setting
  int64_t limit = 0;
  std::string address;
};

// The ensemble's configuration cannot be read, and this server stays out.
struct UnreadableMembers {
  std::string reason;
};

// A client was turned away, and hears at most that its connection is closed.
struct ClientRefused {
  enum class Why {
    ahead,        // it has seen more than this server holds
    read_only,    // it did not ask for a server that only reads
    unproved,     // it must prove who it is, and asked for something else
    wrong_proof,  // it could not, by a scheme that is no exchange
    no_login,     // it wants to by SASL, for which nothing is configured
    throttled,    // too many begin at a time
    not_serving,  // nobody is served now
    drained,      // the server is about to be stopped
  };
  static constexpr size_t kWays = 8;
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

// Reads wait for transactions (read_rounds.h): the leader does not ask a quorum before it answers a sync, or
// it is not known to.
struct ReadsByTransactions {
  ServerId leader;
};

// A leader change has closed client connections (leader_change.h).
struct FailoverClosed {
  std::string_view reason;  // of static storage
  int64_t connections = 0;
};

using Remark =
    std::variant<UnknownEnsemble, znode::QuotaExcess, LargeAnswer, SaslFailure, LimitReached, ClientRefused,
                 SessionExpired, UnreadableMembers, MaintenanceStep, ReadsByTransactions, FailoverClosed>;

}  // namespace paddock::replica
