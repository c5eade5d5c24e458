// The write window of a server: whether a client's write must wait before it is submitted (rule "writers wait
// for a quorum"). BrakeQueue holds the requests that wait. A standalone server has no window.
#pragma once

#include <cstddef>

#include "protocol/client/opcode.h"
#include "server/replica/replica_state.h"

namespace paddock::replica {

inline bool is_window_full(const ReplicaState& replica) {
  return !replica.options.standalone && replica.service != nullptr &&
         replica.service->submitted_bytes() >= replica.options.write_window_bytes;
}

// Each connection may exceed a full window by a thousandth of it, so that small writes do not queue behind
// the large ones of other clients. A learner forwards the identities with each write, so they count.
inline bool must_wait_for_window(const ReplicaState& replica, const ClientConnection& connection,
                                 client::OpCode type, size_t frame_bytes) {
  if (!is_window_full(replica)) return false;
  if (client::kind_of(type) != client::OpKind::write || type == client::OpCode::close_session) return false;
  size_t identity_bytes = 0;
  for (const znode::Identity& identity : *connection.identities)
    identity_bytes += identity.scheme.size() + identity.id.size();
  const size_t bytes = static_cast<size_t>(connection.waiting_bytes) + frame_bytes +
                       identity_bytes * (connection.waiting.size() + 1);
  return bytes > replica.options.write_window_bytes / 1024;
}

}  // namespace paddock::replica
