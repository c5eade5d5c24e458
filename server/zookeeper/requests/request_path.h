// RequestPath dispatches every frame after the connect request (docs/protocol/client.md sections 4 and 5). It
// checks the session, answers or queues reads, and submits writes and syncs with the connection's id as their
// tag.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <optional>
#include <string_view>

#include "server/zookeeper/connections/refusals.h"
#include "server/zookeeper/operators/audit_trail.h"
#include "server/zookeeper/requests/growth_filter.h"
#include "server/zookeeper/requests/linearizable_reads.h"
#include "server/zookeeper/sessions/authentication.h"
#include "server/zookeeper/sessions/response_gate.h"

namespace paddock::zookeeper {

struct RequestHead {
  static constexpr size_t kBytes = 4 + 4;
  Xid xid;
  client::OpCode type = client::OpCode::error;
  // Nothing: the frame is too short.
  static std::optional<RequestHead> of(std::string_view frame);
};

class RequestPath {
 public:
  // All must outlive the path.
  struct Parts {
    replica::SessionHost& host;
    const replica::ServerState& server;
    const znode::State& state;
    const Options& options;
    Sessions& sessions;
    const ResponseGate& gate;
    Authentication& authentication;
    ClientTable& clients;
    ReplyWriter& replies;
    ReadPath& reads;
    LinearizableReads& linearizable_reads;
    Observation& observation;
    Refusals& refusals;
    const KeeperExtensions& keeper;
    GrowthFilter& growth;
    AuditTrail* audit;  // null without an audit log
  };
  explicit RequestPath(const Parts& parts) : parts_(parts) {}

  // Requires: the connection is established. False: the frame is malformed, and the connection must be
  // dropped. `is_stale`: the request has waited since its client was heard, so it does not renew the session.
  bool request(ClientConnection& connection, std::string_view frame, bool is_stale, Now now, Instant arrived);
  // Whether the replica's backpressure delays this request (rule "writers wait for a quorum").
  bool must_wait(const ClientConnection& connection, client::OpCode type, size_t frame_bytes) const;
  // A request has arrived that is executed later. It renews the session now, unless it is stale.
  void heard(ClientConnection& connection, bool is_stale, Now now) {
    check_session(connection, is_stale, now);
  }
  // Answers the request with `refusal`, in its turn.
  void turn_away(ClientConnection& connection, const Asked& asked, ErrorCode refusal, Now now);
  // Submits the closeSession of a client that has disconnected.
  void end_session(ClientConnection& connection, Xid xid, Now now);

 private:
  void admit(ClientConnection& connection, const Asked& asked, std::string_view body, bool is_stale, Now now);
  void read(ClientConnection& connection, const Asked& asked, std::string_view body, Now now);
  void sync(ClientConnection& connection, const Asked& asked, std::string_view body, Now now);
  void write(ClientConnection& connection, const Asked& given, std::string_view body, ErrorCode session_check,
             Now now);
  // `type` and `body`: the write as the leader gets it. `marks`: for WaitingRequest::body.
  void submit(ClientConnection& connection, const Asked& asked, client::OpCode type, std::string_view body,
              std::string marks, ErrorCode session_check, Now now);
  void refuse(ClientConnection& connection, const Asked& asked, ErrorCode refusal, Now now);
  // As Sessions::check(). ephemeral_on_local_session: the session is alive and local.
  ErrorCode check_session(ClientConnection& connection, bool is_stale, Now now);
  void drop_request(ClientConnection& connection);
  void end_local(ClientConnection& connection, const Asked& asked, Now now);
  void end_reader(ClientConnection& connection, const Asked& asked, Now now);
  // Makes a local session global, ahead of its next write.
  void upgrade(const ClientConnection& connection, Now now);

  const Parts parts_;
};

}  // namespace paddock::zookeeper
