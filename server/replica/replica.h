// Replica: one server's mind. It joins the engine (zab), the state machine (znode), sessions and the order in
// which clients are answered. Pure: time comes in, work goes out; the simulator runs it as it is.
//
// Owner: the loop thread. Nothing here blocks.
//
// Invariants
// 1. FIFO: the replies of a connection leave in the order of its requests (auth, which may overtake,
//    excepted).
// 2. A read waits for the writes of its own session that precede it, and for nothing else.
// 3. A watch event is in a connection's output before any reply that shows the change.
// 4. No reply to a write leaves before its transaction is committed.
// 5. A request is answered by a connection's own session only while that session has not moved or ended.
// 6. A client is told nothing, answers to pings included, once another leader could be about to end its
//    session: that waits until this server knows better, or goes with the connection.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/random.h"
#include "protocol/base/time.h"
#include "server/history/query.h"
#include "server/history/recorder.h"
#include "server/insight/brakes.h"
#include "server/insight/load.h"
#include "server/insight/slow_requests.h"
#include "server/replica/audit_record.h"
#include "server/replica/clients/access_options.h"
#include "server/replica/front_end.h"
#include "server/replica/limits/client_limits.h"
#include "server/replica/limits/connection_throttle.h"
#include "server/replica/limits/large_answers.h"
#include "server/replica/limits/large_requests.h"
#include "server/replica/limits/request_throttle_options.h"
#include "server/replica/remark.h"
#include "server/replica/sessions/session_passwords.h"
#include "server/replica/status.h"
#include "server/store/contract.h"
#include "server/zab/engine.h"
#include "znode/state.h"

namespace paddock::replica {

// The history of every node is kept (server/history).
struct HistoryOptions {
  // How far its files have come, if they go on from what is recovered; none: the history begins anew.
  std::optional<history::ResumePoint> kept;
};

struct ReplicaOptions {
  zab::EngineOptions engine;
  int32_t tick_ms = 3000;
  int32_t min_session_timeout_ms = -1;  // -1: 2 ticks
  int32_t max_session_timeout_ms = -1;  // -1: 20 ticks
  int64_t global_outstanding_limit = 1000;
  // In an ensemble, a server submits no further writes of its clients while this much is in flight. The
  // leader stops proposing at twice as much (rule "writers wait for a quorum").
  size_t write_window_bytes = 4 << 20;
  int64_t container_check_interval_ms = 60000;
  int32_t container_max_per_minute = 10000;
  // A delta for the checkpoint is cut when about so much has changed; it is one batch, and in memory three
  // times while it is written.
  size_t delta_bytes = 4 << 20;
  AccessOptions access;
  ThrottleOptions connection_throttle;
  LargeRequestOptions large_requests;
  RequestThrottleOptions request_throttle;
  ClientLimits limits;
  AnswerLimits answers;
  std::shared_ptr<const SessionPasswords> passwords = std::make_shared<ZooKeeperPasswords>();
  bool read_only_mode = false;  // without a quorum, clients that only read are served
  bool leader_serves = true;    // clients, too
  bool audit = false;           // HostWork::audit is filled
  std::optional<HistoryOptions> history;
  bool local_sessions = false;  // a session begins as this server's alone (local_sessions.h)
  bool upgrade_local_sessions = false;
  bool linearizable_reads = false;  // of every client (read_rounds.h); without read_only_mode
  bool standalone = true;           // session ids use server id 1, mode is "standalone"
  // Clients stay connected when the leader fails (roles/leader_change.h).
  bool transparent_failover = true;
  bool keeps_clients() const { return transparent_failover && !standalone; }
};

// Bytes for a client, in order; `close` after they are flushed.
struct ClientOutput {
  ConnectionId connection;
  std::string bytes;  // whole frames, lengths included
  bool close = false;
  size_t event_bytes = 0;  // of `bytes`: what the client has not asked for
  int32_t valid_ms = 0;    // the bytes must not be written later than this after take_ready(); 0: no limit
};

// A client whose connection is to be closed, unless it has just said something.
struct Departure {
  ConnectionId connection;
  bool is_cut_short = false;  // whatever it has said: it never pauses
};
inline constexpr int64_t kDepartureStepMs = 5;
inline constexpr int64_t kBrakeStepMs = 10;

// What has become of a snapshot that was to be restored.
struct Restored {
  Zxid zxid;                               // the tree is the snapshot's from here on
  std::string fault;                       // empty: it is. Else nothing has changed, or this says so
  std::unique_ptr<znode::State> snapshot;  // it takes a while to take apart
};

struct RestoreOptions {
  // The data that a restore gives the root of the reserved subtree. Null or nothing: that of the snapshot.
  std::function<std::optional<std::string>(const znode::State& snapshot, const znode::State& live)>
      reserved_data = nullptr;
  bool skips_reserved = false;  // the reserved subtree stays as it is. Requires: no reserved_data
  bool is_forced = false;       // also if the tree equals the snapshot's
};

// Where the reply to an admin request goes: to a client's connection, or, if `query` is not 0, back along the
// links between the servers (roles/load_questions.h).
struct AdminTicket {
  ConnectionId connection;
  uint64_t query = 0;
};
// A request for the admin service, from an operator's tool or from another server. It waits for
// Replica::admin_reply().
struct AdminRequest {
  AdminTicket ticket;
  std::string command;     // client::ServerQuestion; empty for another server, whose parameters name it
  std::string parameters;  // a JSON object
  znode::Identities who;   // of the client
};
struct AdminReply {
  AdminTicket ticket;
  ServerId server;   // that replies
  std::string body;  // a JSON object, unless a peer is faulty
};

struct HostWork {
  zab::Ready peers;                   // disk, messages, links, reads; its sequence is already consumed
  std::vector<ClientOutput> clients;  // at most one per connection
  // For the checkpoint, in order, and before the disk's work: where that ends a snapshot, they are of the
  // state that the snapshot replaces, and would spoil the new one's checkpoint.
  std::vector<znode::Delta> deltas;
  std::vector<zab::MembershipChanged> configs;  // for files and ports, in order
  std::vector<Remark> remarks;
  std::vector<AuditRecord> audit;         // for the audit log, in order, before `clients` hear of it
  std::vector<history::Batch> history;       // for the files, before `deltas` are: what those hold must be there
  std::vector<history::Query> questions;  // to be answered behind `history`
  std::vector<AdminRequest> admin_requests;
  std::vector<AdminReply> admin_replies;  // to Replica::ask_servers()
  std::optional<Restored> restored;
};

class Replica {
 public:
  // `state` holds the checkpoint; the engine starts from `recovered`. The replica owns both from here on.
  Replica(const ReplicaOptions& options, std::unique_ptr<znode::State> state,
          const store::Recovered& recovered, Random random, Now now);
  ~Replica();
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // Adds another protocol (front_end.h). The replica does not call `front_end` from its destructor.
  void attach(FrontEndId id, FrontEnd& front_end);

  // --- In: clients
  // `address`: textual peer address without port; becomes the connection's first identity.
  void client_connected(ConnectionId connection, std::string_view address, Now now);
  // It has proved by TLS to be `subject` (RFC 2253). Before its first frame.
  void client_certified(ConnectionId connection, std::string_view subject);
  // One frame, without its length. The first is the connect request. The view is used only during the call.
  // False: the frame cannot be accepted, drop the connection without a word (output that is due still goes
  // out through take_ready()).
  [[nodiscard]] bool client_frame(ConnectionId connection, std::string_view frame, Now now);
  void client_disconnected(ConnectionId connection, Now now);
  // A frame of the connection is about to follow. It only warms the processor's cache.
  void prefetch_client(ConnectionId connection) const;
  // All that was read of it at a time has kept the loop for so long.
  void client_worked(ConnectionId connection, int64_t spent_ns);
  // It has taken what it was sent only after so long.
  void client_was_slow(ConnectionId connection, int64_t waited_ms);
  // Whether a frame of `bytes` may come in, within the budget for large requests.
  bool has_room(int64_t bytes) const;
  // True: stop reading from this connection until a later call says otherwise (outstanding limits).
  bool throttled(ConnectionId connection) const;
  // A rate limit or backpressure delays requests of this connection.
  bool is_rate_limited(ConnectionId connection) const;
  // While `remains`, the connection's frames are old and only `heard` renews its session
  // (net::ClientHandler).
  void client_backlog(ConnectionId connection, bool heard, bool remains, Now now);

  // --- In: time, peers and disk, passed on to the engine
  // More often than every tick_ms: a longer gap is taken for a pause, in which no session grows older. After
  // a pause it comes before anything else.
  void tick(Now now);
  void persisted(DiskSeq seq, Now now);
  void past_answered(const history::Response& answer, Now now);
  // Sends an admin request to all other servers. HostWork::admin_replies has their replies, with the number
  // that this returns as AdminTicket::query.
  uint64_t ask_servers(std::string_view parameters);
  void admin_reply(const AdminReply& reply, Now now);
  // What the process uses now (ClientLimits::memory_bytes).
  void note_memory(int64_t resident_bytes);
  zab::Engine& engine();  // peers' events go straight to it
  // The log has grown long: what changed since the last delta is to become one, however little it is. It
  // comes out of one of the next take_ready().
  void cut_delta();

  // The tree of the whole ensemble is to become that of `snapshot`, and all sessions end (restore_step.h).
  // `newest`: the highest zxid that it names. HostWork::restored says when. False: another one is under way.
  [[nodiscard]] bool restore(std::unique_ptr<znode::State> snapshot, Zxid newest,
                             RestoreOptions options = {});
  // A restore or a front end wants take_ready() to be called again, whatever else comes in.
  bool wants_turn() const;

  // --- Out. Call once per drained batch of inputs.
  HostWork take_ready(Now now);

  // Takes over the limits, the throttles, the bounds of sessions' timeouts and the passwords of logins, for
  // whatever comes from now on. The rest of `options` is not looked at.
  void adjust(const ReplicaOptions& options, Now now);

  // SIGTERM: no new requests; outstanding ones are answered, and a leader of several hands over; idle() says
  // when.
  void drain(Now now);
  bool idle() const;

  // --- Maintenance (maintenance.h)
  // Clients are to go: departures() is due every kDepartureStepMs, and what was closed is told to departed().
  bool is_letting_go() const;
  std::vector<Departure> departures(Now now);
  void departed(const Departure& departure);

  // --- Limits that an operator sets (limits/brake_queue.h)
  insight::Brakes& brakes();
  // Something is held back: let_braked_go() is due every kBrakeStepMs.
  bool is_braking() const;
  void let_braked_go(Now now);

  // --- Status
  // No client is served, but an election may soon end: a connect request had better wait a moment than be
  // refused.
  bool may_serve_soon(Now now) const;
  // In a role that serves clients. Whether they are let in is ServerStatus::serving.
  bool serving() const;
  ServerStatus status(Now now) const;
  std::vector<ConnectionStatus> connections() const;
  DumpStatus dump(Now now) const;
  WatchList watches() const;
  // Adds those of so many paths, and tells how many there are behind them. Who asks again, later, meets the
  // table as it is then.
  size_t watches(size_t first, size_t paths, WatchList& list) const;
  WatchCounts watch_counts() const;
  DigestStatus digests() const;
  HistoryStatus history() const;
  insight::Samples load(int64_t window_ms, Now now) const;
  const insight::SlowRequests& slow_requests() const;
  void reset_connection_stats();
  void reset_server_stats();

  const znode::State& state() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::replica
