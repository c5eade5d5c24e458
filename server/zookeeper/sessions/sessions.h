// Sessions checks and renews the sessions of this server's clients. A global session is the leader's concern,
// and a local one this server's (local_sessions.h).
//
// In read-only mode (docs/protocol/client.md section 16), a server without a leader serves readers from the
// state that it has, and keeps the timers itself. A session that begins then ends with that mode. A global
// session may connect, too, and the next leader decides whether it lives on. ZooKeeper refuses those
// since 3.7.
//
// Without `readonlymode.enabled`, the first stale reader (protocol/client/subtree_read.h) starts the same
// mode for such readers only. All other clients, and the status reports, still find a server that is not
// serving.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <optional>
#include <string_view>

#include "server/replica/api/session_front_end.h"
#include "server/zookeeper/connections/client_table.h"
#include "server/zookeeper/connections/remarks.h"
#include "server/zookeeper/sessions/local_sessions.h"

namespace paddock::zookeeper {

// An election is usually over by then. After that, clients are better off with another server.
inline constexpr int64_t kElectionMs = 2000;

class Sessions {
 public:
  // All references must outlive it.
  Sessions(replica::SessionHost& host, ClientTable& clients, Remarks& remarks, Instant now);

  bool is_serving() const { return server_.has_leader || is_read_only_; }
  bool is_read_only() const { return is_read_only_; }
  bool serves_only_stale_readers() const { return is_read_only_ && !host_.settings().read_only_mode; }
  // The server is not serving, but an election may end in a moment.
  bool may_serve_soon(Instant now) const { return !is_serving() && now < last_served_.plus_ms(kElectionMs); }
  // Null unless local sessions are enabled.
  LocalSessions* local() { return local_ ? &*local_ : nullptr; }
  size_t local_count() const { return local_ ? local_->size() : 0; }
  bool is_local(SessionId session) const { return local_ && local_->has(session); }

  // --- These require is_serving().
  // Checks a session that is not local, and renews it unless the request is stale. session_expired: it has
  // ended or is ending. session_moved: another server serves it.
  ErrorCode check(const ClientConnection& connection, bool is_stale, Now now) {
    if (is_read_only_) return check_reader(connection, is_stale, now);
    return host_.check_session(connection.session(), connection.timeout_ms(), !is_stale, now);
  }
  // As SessionHost::resume_session().
  std::optional<bool> resume(const ClientConnection& connection, Now now);
  // Not ok: the response to a write or a sync that must not be submitted.
  ErrorCode refusal(client::OpCode type, std::string_view body) const;

  // --- These require is_read_only().
  void begin_reader(const ClientConnection& connection, Now now) {
    readers_.track(connection.session(), connection.timeout_ms(), now);
  }
  // False: it is a global session, which this server cannot end.
  bool end_reader(SessionId session);

  // Expires the sessions whose timers are here.
  void tick(Now now);
  // Enters read-only mode if that is enabled, and the server has had no leader for long enough.
  void consider_read_only(Now now);
  // The same for a stale reader, also if the mode is not enabled.
  void consider_stale_reads(Now now);
  // Stale readers get only a tree that has been served under a leader: a snapshot may have dropped it since.
  void set_caught_up(bool is_caught_up) { is_caught_up_ = is_caught_up; }
  // Leaves read-only mode, and ends the local sessions.
  void clear();

 private:
  ErrorCode check_reader(const ClientConnection& connection, bool is_stale, Now now);

  replica::SessionHost& host_;
  const replica::ServerState& server_;
  ClientTable& clients_;
  Remarks& remarks_;
  std::optional<LocalSessions> local_;
  replica::SessionTracker readers_;  // in read-only mode
  bool is_read_only_ = false;
  bool is_caught_up_ = false;
  Instant last_served_;
};

}  // namespace paddock::zookeeper
