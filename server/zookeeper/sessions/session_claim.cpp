#include "server/zookeeper/sessions/session_claim.h"

#include <string>

#include "protocol/client/multi.h"
#include "protocol/jute/codec.h"

namespace paddock::zookeeper {
namespace {

// Each server has its own cxid for claims. Clients count from 1, and their special xids are just below 0.
constexpr int32_t kFirstClaimXid = -0x20000;
constexpr int32_t kClaimXids = 0x10000;

}  // namespace

void claim_session(replica::SessionHost& host, ClientConnection& connection, const Asked& request,
                   ErrorCode session_check, Now now) {
  connection.may_need_claim = false;
  const bool has_restarted_xids = request.xid.value <= connection.counters.received;
  if (request.type != client::OpCode::sync && !has_restarted_xids) return;
  // Not an empty multi: the leader checks the session's owner only as part of an operation.
  std::string body;
  jute::Writer writer(body);
  client::encode_multi(writer, {{client::OpCode::check, client::CheckVersionRequest{"/", -1}}});
  const Xid cxid{kFirstClaimXid + static_cast<int32_t>(host.server().self.value % kClaimXids)};
  host.submit(
      0, {connection.session(), cxid, client::OpCode::multi, body, connection.identities(), session_check},
      now);
}

bool is_claim_xid(int32_t cxid) {
  return cxid >= kFirstClaimXid && cxid < kFirstClaimXid + kClaimXids;
}

}  // namespace paddock::zookeeper
