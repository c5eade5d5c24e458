// ClientConnection: what this server knows of one client connection, and the order of its requests.
//
// Invariants
// 1. `waiting` holds, in arrival order, the requests that were accepted and not answered. Whenever it is
//    not empty its head is a write, a sync or a look into the past that is under way, or a read that waits
//    for its round: anything else at the head is answered on the spot.
// 2. Identities are only ever added; a request keeps the list that was there when it arrived.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/client/opcode.h"
#include "protocol/sasl/exchange.h"
#include "server/insight/sample.h"
#include "server/history/recorder.h"
#include "server/replica/limits/client_limits.h"
#include "server/replica/reports/stats.h"
#include "znode/acls/acl.h"

namespace paddock::replica {

using SharedIdentities = std::shared_ptr<const znode::Identities>;

// What is needed to answer a request, whoever executes it.
struct Asked {
  Xid xid;
  client::OpCode type = client::OpCode::error;
  Instant received;
  int64_t bytes = 0;    // of its frame
  uint64_t sample = 0;  // the load knows it by this number (observation.h); 0: it does not
};

struct WaitingRequest {
  enum class Kind : uint8_t {
    write,      // answered when its transaction is applied
    sync,       // answered at its sync point
    synced,     // a sync whose point was reached: answered as soon as it is the head
    read,       // answered as soon as it is the head
    unproven,   // a read that is one as soon as its round is over (read_rounds.h)
    refused,    // a write that goes nowhere: answered with `refusal` as soon as it is the head
    local_end,  // the end of a session that only this server knows: as soon as it is the head
    past,       // always the head: answered when the history's files have been read (past_reads.h)
    unanswered  // a write that an earlier connection of this session made: later requests wait for it
  };
  Kind kind = Kind::read;
  Asked asked;
  std::string body;             // read and sync: a copy of the record; multi: its create2_marks()
  SharedIdentities identities;  // read
  ErrorCode refusal = ErrorCode::ok;
  bool takes_long = false;  // read
  uint64_t round = 0;       // unproven
};

struct ClientConnection {
  enum class Stage : uint8_t {
    fresh,        // the connect request is still to come
    joining,      // its session is being set up; nothing else is read
    established,  // serving requests
    closing       // nothing is read any more; closed when its output is flushed
  };

  // Fixed at construction
  ConnectionId id;
  WallTime connected_at;
  // The session
  Stage stage = Stage::fresh;
  SessionId session;
  int32_t timeout_ms = 0;
  bool told_read_only = false;  // the connect request had the byte, so the response has it
  bool is_operator = false;     // not let go with the others (maintenance.h)
  bool is_leaving = false;      // not read any more: it is let go when all is answered
  bool asks_for_proofs = false;  // has asked whether syncs make reads linearizable (freshness.h)
  // Rule "moved sessions"
  bool may_have_moved = false;  // the session's last transaction came from another server
  bool may_need_claim = false;  // it has resumed its session, and has not written or synced since
  // Rule "responses renew sessions" (response_gate.h)
  Instant touched_at;           // when this server last touched the session
  Instant renewed_at;           // the touch on which the last response relied
  uint64_t renewal_round = 0;   // output waits until the leader has confirmed this round
  bool closes_session = false;  // the client has sent closeSession
  SharedIdentities identities;
  std::unique_ptr<sasl::Exchange> login;  // once it has begun
  // Requests
  std::deque<WaitingRequest> waiting;
  int64_t counted = 0;     // those with xid > 0, of `waiting` and of what the throttle holds
  int64_t long_reads = 0;  // of `waiting`
  int64_t waiting_bytes = 0;
  int64_t braked = 0;  // held back by an operator's limit (brake_queue.h), in front of `waiting`
  int64_t braked_bytes = 0;
  bool is_braked_full = false;  // so much of it that nothing more is read
  bool has_backlog = false;     // its frames arrived earlier; the host reports when the client is heard
  bool is_stale = false;        // the request at hand has waited, so it does not renew the session
  Instant heard_at;             // maintained only while there are rate limits
  int64_t syncs = 0;            // of `waiting`, those that the leader has not confirmed
  uint64_t read_round = 0;      // the last one that a read of it has waited for
  // Output since the last take_outputs()
  std::string output;
  size_t event_bytes = 0;       // of `output`
  size_t last_output_size = 0;  // capacity to begin with: batches of a connection resemble each other
  bool due = false;
  ConnectionCounters counters;
  history::AuthorMark author;  // of what it changes
  std::shared_ptr<const insight::Requester>
      known_as;  // to whoever looks at the load; null: not asked for yet
};

// A connection that has so many bytes coming waits for the next batch, and everybody else gets a turn: 64 KiB
// of pipelined requests can ask for gigabytes.
inline constexpr size_t kMaxBatchOutput = 1 << 20;

// What it asks next has to wait for something that it asked before.
inline bool is_occupied(const ClientConnection& connection) {
  if (connection.output.size() > kMaxBatchOutput) return true;
  // A write behind a sync could be committed before the round of PINGs that confirms it is over, and its
  // answer would have to wait for the sync's, with a zxid that is older by then.
  if (connection.syncs > 0) return true;
  // What waits is served in one go (long_reads.h).
  return connection.long_reads > 0;
}

inline bool has_asked_enough(const ClientConnection& connection, const ClientLimits& limits) {
  return (limits.requests > 0 && static_cast<int64_t>(connection.waiting.size()) >= limits.requests) ||
         (limits.request_bytes > 0 && connection.waiting_bytes >= limits.request_bytes);
}

// A learner forwards all identities with each write, and the leader drops a link that carries more than
// `max_bytes` of them.
inline bool identities_fit(const ClientConnection& connection, const znode::Identities& proved,
                           size_t max_bytes) {
  constexpr size_t kLengthsBytes = 8;
  size_t bytes = 0;
  for (const znode::Identities* list : {connection.identities.get(), &proved}) {
    for (const znode::Identity& identity : *list)
      bytes += kLengthsBytes + identity.scheme.size() + identity.id.size();
  }
  return bytes <= max_bytes;
}

// A list that requests hold on to is not touched: they get to know the old one.
inline void add_identities(ClientConnection& connection, const znode::Identities& proved) {
  znode::Identities all = *connection.identities;
  all.insert(all.end(), proved.begin(), proved.end());
  connection.identities = std::make_shared<const znode::Identities>(std::move(all));
  connection.known_as.reset();
}

}  // namespace paddock::replica
