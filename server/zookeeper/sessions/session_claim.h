// A session claim is a transaction that changes nothing and shows that a session has moved to this server
// (rule "moved sessions"). It tells the session's previous server not to answer or resubmit the writes that
// the client left there.
//
// The first write after a move usually shows that by itself. A claim is needed in two cases:
// 1. The client syncs first. It may then read and conclude that its last write was lost.
// 2. The client has restarted its xids, as kazoo does. The previous server could mistake the transaction of a
//    new write for that of an old one.
#pragma once

#include <cstdint>
#include "server/zookeeper/sessions/sessions.h"

namespace paddock::zookeeper {

// Submits a claim, with the tag 0, if `request` needs one. To be called before the first write or sync of a
// connection that has resumed its session is submitted (ClientConnection::may_need_claim).
// `session_check`: the result of Sessions::check() for that request.
void claim_session(replica::SessionHost& host, ClientConnection& connection, const Asked& request,
                   ErrorCode session_check, Now now);

// Whether the cxid is that of any server's claims.
bool is_claim_xid(int32_t cxid);

}  // namespace paddock::zookeeper
