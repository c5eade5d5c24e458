// ClientConnection: the state of one client connection, and the queue of its requests.
//
// Invariants
// 1. `waiting` holds the accepted and unanswered requests in their order of arrival. Its head waits for
//    something outside the queue. Any other request is answered as soon as it is the head.
// 2. Identities are only added. A request keeps the list that the connection had when it arrived.
//
// Example. A client sends create, getData, setData and getData without waiting. Both writes go to the leader
// at once, and the queue is [write, read, write, read]. When the first transaction is applied, the create and
// the first getData are answered. That read cannot see the setData, which is applied later.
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
#include "server/history/recorder.h"
#include "server/insight/sample.h"
#include "server/replica/api/request.h"
#include "server/zookeeper/api/options.h"
#include "server/zookeeper/connections/counters.h"
#include "server/zookeeper/connections/response_stream.h"
#include "znode/read.h"

namespace paddock::zookeeper {

using replica::SharedIdentities;

// The part of a request that its response needs.
struct Asked {
  Xid xid;
  client::OpCode type = client::OpCode::error;
  Instant received;
  int64_t bytes = 0;    // of its frame
  uint64_t sample = 0;  // its number in the load sample (observation.h), or 0
};

struct WaitingRequest {
  enum class Kind : uint8_t {
    write,   // answered when its transaction is applied
    sync,    // waits for the leader
    synced,  // a sync that the leader has confirmed
    read,
    unproven,   // a read that waits for its round (linearizable_reads.h)
    refused,    // a request that is answered with `refusal` and `body`
    local_end,  // the closeSession of a local session
    past,       // always the head; waits for the change history or the admin service
    unanswered  // a write of an earlier connection of the session, which gets no response
  };
  Kind kind = Kind::read;
  Asked asked;
  std::string body;  // read and sync: a copy of the record; write: its create2_marks() or keeper_marks()
  SharedIdentities identities;  // read
  ErrorCode refusal = ErrorCode::ok;
  bool takes_long = false;    // read
  uint64_t round = 0;         // unproven
  size_t response_bytes = 0;  // read and unproven: an estimate of the memory that the response will take
};

// The first request decides it (requests/keeper_extensions.h).
enum class Dialect : uint8_t { unknown, zookeeper, keeper };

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
  Instant joined_at;             // the time of the connect request
  bool told_read_only = false;   // the connect request had the byte, so the response has it
  bool is_operator = false;      // stays during a drain (maintenance.h)
  bool is_leaving = false;       // is no longer read, and closes after its last response
  bool asks_for_proofs = false;  // has asked whether syncs make reads linearizable (freshness.h)
  Dialect dialect = Dialect::unknown;
  bool has_write_flags = false;  // it was told that Keeper's writes are available
  // Rule "moved sessions"
  Zxid last_zxid_seen;          // from its connect request
  bool may_have_moved = false;  // the session's last transaction came from another server
  bool may_need_claim = false;  // it has resumed its session, and has not written or synced since
  // Rule "responses renew sessions" (response_gate.h)
  Instant touched_at;           // when this server last touched the session
  Instant renewed_at;           // the touch on which the last response relied
  uint64_t renewal_round = 0;   // output waits until the leader has confirmed this round
  bool closes_session = false;  // the client has sent closeSession
  SharedIdentities identities;
  std::unique_ptr<sasl::Exchange> login;  // once it has begun
  znode::WithheldEvents withheld;         // until it has authenticated (read_path.h)
  size_t counted_withheld = 0;            // its share of ClientTable::withheld_watches()
  // Requests
  std::deque<WaitingRequest> waiting;
  int64_t counted = 0;     // those with xid > 0, of `waiting` and of what the throttle holds
  int64_t long_reads = 0;  // of `waiting`
  int64_t waiting_bytes = 0;
  size_t promised_bytes = 0;  // the `response_bytes` of `waiting`
  int64_t braked = 0;         // delayed requests (delay_queue.h), which have not reached `waiting` yet
  int64_t braked_bytes = 0;
  int32_t throttled_pings = 0;
  bool has_backlog = false;       // its frames arrived earlier; the host reports when the client is heard
  bool has_unread_input = false;  // the host has heard the client since its last frame
  int64_t syncs = 0;              // of `waiting`, those that the leader has not confirmed
  uint64_t read_round = 0;        // the last one that a read of it has waited for
  // Rule "pings pass waiting requests" (keep_alive.h)
  Instant heard_at;              // when bytes of the client last arrived
  Instant sent_at;               // when output last left
  Instant busy_since;            // it has had unanswered requests ever since
  int32_t pings_queued = 0;      // of `waiting`
  int32_t pings_owed = 0;        // unanswered, and not in `waiting`
  int32_t pings_read_ahead = 0;  // reported by the host, which has yet to deliver their frames
  bool is_watched = false;
  // Output since the last take_outputs()
  std::string output;
  znode::SharedOutput shared;   // the parts that `output` omits
  size_t counted_output = 0;    // the size of `output` in ClientTable::held_bytes()
  size_t event_bytes = 0;       // of `output`
  size_t last_output_size = 0;  // the initial capacity of the next batch
  bool due = false;
  bool is_cut_off = false;                 // it closes with ClientOutput::reset
  bool awaits_room = false;                // a piece of the stream was taken; `due` stays set meanwhile
  std::unique_ptr<ResponseStream> stream;  // while `output` lacks values
  ConnectionCounters counters;
  history::AuthorMark author;                          // in the change history
  std::shared_ptr<const insight::Requester> known_as;  // in the load sample; made on first use

  const std::string& address() const { return identities->front().id; }
  size_t output_bytes() const {
    return output.size() + shared.bytes + (stream ? stream->omitted_bytes() : 0);
  }
  void truncate_output(size_t size) {
    output.resize(size);
    shared.truncate(size);
  }
};

// A connection with this much output waits for the next batch. 64 KiB of pipelined reads can ask for
// gigabytes.
inline constexpr size_t kMaxBatchOutput = 1 << 20;

// The next request must not be read yet.
inline bool is_occupied(const ClientConnection& connection) {
  if (connection.stream || connection.output_bytes() > kMaxBatchOutput) return true;
  // A write after a sync could commit before the sync is confirmed. Its response would then have to wait, and
  // would carry an outdated zxid.
  if (connection.syncs > 0) return true;
  // The queue is served without a break, so it may hold only one long read.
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
  return replica::forwarded_bytes(*connection.identities) + replica::forwarded_bytes(proved) <= max_bytes;
}

// Waiting requests keep the old list.
inline void add_identities(ClientConnection& connection, const znode::Identities& proved) {
  znode::Identities all = *connection.identities;
  all.insert(all.end(), proved.begin(), proved.end());
  connection.identities = std::make_shared<const znode::Identities>(std::move(all));
  connection.known_as.reset();
}

}  // namespace paddock::zookeeper
