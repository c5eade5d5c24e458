// ConnectHandshake handles the first frame of a connection, until its session is established or refused
// (docs/protocol/client.md 3.1 to 3.5).
//
// Owner: Service. Threads: the loop thread.
//
// Invariant: a client is given no longer a timeout than the log holds for its session (rule "timeouts are
// logged").
#pragma once

#include <optional>
#include <string_view>

#include "protocol/client/records.h"
#include "server/replica/api/session_ids.h"
#include "server/zookeeper/connections/refusals.h"
#include "server/zookeeper/connections/reply_writer.h"
#include "server/zookeeper/operators/maintenance.h"
#include "server/zookeeper/sessions/connection_throttle.h"

namespace paddock::zookeeper {

class ConnectHandshake {
 public:
  // All must outlive the handshake.
  struct Parts {
    replica::SessionHost& host;
    const Options& options;
    Sessions& sessions;
    ClientTable& clients;
    ReplyWriter& replies;
    Maintenance& maintenance;
    ServerCounters& counters;
    Remarks& remarks;
    Refusals& refusals;
  };
  ConnectHandshake(const Parts& parts, Random random, Now started);

  // False: the connection must be dropped without a response.
  bool connect(ClientConnection& connection, std::string_view frame, Now now);
  // The createSession transaction of this connection was applied.
  void session_created(ClientConnection& connection, const Asked& asked, Instant now);
  // Asks whether the session that the connection wants to resume is alive.
  void ask_for_session(ClientConnection& connection, Now now);
  void session_resumed(ClientConnection& connection, bool is_alive, Now now);
  // The sync that a joining connection has sent, to catch up or to change its timeout, has returned.
  void synced(ClientConnection& connection, Now now);
  // The options have changed.
  void adjust(Instant now) { throttle_.emplace(parts_.options.connection_throttle, random_, now); }
  double drop_probability() const { return throttle_->drop_probability(); }

 private:
  int32_t negotiate_timeout_ms(int32_t requested_ms) const;
  bool can_catch_up(const client::ConnectRequest& request) const;
  bool is_behind(const ClientConnection& connection) const;
  std::optional<ExceededLimit> limit_on_new_session(const ClientConnection& connection);
  void begin_session(ClientConnection& connection, Now now);
  void resume_session(ClientConnection& connection, const client::ConnectRequest& request, Now now);
  void end_earlier(SessionId session);
  bool is_timeout_logged(const ClientConnection& connection) const;
  void finish_resume(ClientConnection& connection);
  void accept(ClientConnection& connection);
  void refuse(ClientConnection& connection);
  void respond(ClientConnection& connection, int32_t timeout_ms, SessionId session,
               std::string_view password);

  const Parts parts_;
  replica::SessionIds ids_;
  Random random_;
  std::optional<ConnectionThrottle> throttle_;
  std::optional<size_t> sessions_at_shortage_;  // when memory became short
};

}  // namespace paddock::zookeeper
