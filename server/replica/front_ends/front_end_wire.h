// How the requests and questions of front ends travel between servers.
//
// A request is a REQUEST with a private opcode, and a question is a sync. Both have a session that
// is_front_end_session() recognizes, and a body that begins with the FrontEndId. The SYNC that answers a
// question carries that id and the answer. It is empty if the leader does not know the front end.
#pragma once

#include <cstdint>

#include "protocol/base/ids.h"
#include "protocol/client/opcode.h"

namespace paddock::replica {

inline constexpr client::OpCode kFrontEndRequest{-1001};
// Takes the place of the connection that waits for a sync. No connection has this number.
inline constexpr ConnectionId kFrontEndSync{UINT64_MAX - 1};

// No client gets such a session, because the clock in it stands in January 1970 (session_ids.h).
inline SessionId front_end_session(ServerId server, uint32_t random) {
  return SessionId{
      static_cast<int64_t>(static_cast<uint64_t>(server.value) << 56 | uint64_t{1} << 32 | random)};
}
inline bool is_front_end_session(SessionId session) {
  return (session.value >> 32 & 0xffffff) == 1;
}

}  // namespace paddock::replica
