// A request on its way to the leader, and the interface through which its owner learns the result.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/client/opcode.h"
#include "znode/acls/acl.h"

namespace paddock::replica {

using SharedIdentities = std::shared_ptr<const znode::Identities>;

// A learner forwards the identities with each write, and they add this much to its packet.
inline size_t forwarded_bytes(const znode::Identities& identities) {
  constexpr size_t kLengthsBytes = 8;
  return kLengthsBytes * identities.size() + identities.text_bytes();
}

// A write becomes one transaction with the same session and cxid. A sync becomes none.
struct Request {
  SessionId session;
  Xid cxid;
  client::OpCode type = client::OpCode::error;
  std::string_view body = {};
  SharedIdentities identities = {};  // null: none
  ErrorCode session_check = ErrorCode::ok;
};

// The owner chooses a `tag` for each request. Threads: the loop thread, inside Replica::take_ready().
class RequestOwner {
 public:
  // The transaction of a write has been applied. `error` is that of an error transaction, or ok.
  virtual void committed(uint64_t /*tag*/, ErrorCode /*error*/, Now /*now*/) {}
  virtual void synced(uint64_t /*tag*/, std::string_view /*answer*/, Now /*now*/) {}
  // This server cannot know whether the request is in the history, or will be.
  virtual void lost(uint64_t /*tag*/, const Request& /*request*/, Now /*now*/) {}
  // An ordered write is certainly not in the history. Called for all such writes before the first
  // resubmits().
  virtual void review(uint64_t /*tag*/, const Request& /*request*/) {}
  // Whether an ordered write or a sync goes to the new leader. The owner may update its session check.
  virtual bool resubmits(uint64_t /*tag*/, Request& /*request*/, Now /*now*/) { return true; }

 protected:
  ~RequestOwner() = default;
};

}  // namespace paddock::replica
