// Refusals is the one way in which a request fails at a limit of Paddock's own (znode/own_limits.h). It logs
// and counts the limit, and chooses a response that the client's library survives and cannot overlook.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "server/zookeeper/connections/remarks.h"
#include "server/zookeeper/connections/reply_writer.h"
#include "znode/own_limits.h"

namespace paddock::zookeeper {

using znode::ExceededLimit;
using znode::OwnLimit;

class Refusals {
 public:
  using Counts = std::array<int64_t, znode::kOwnLimits.size()>;  // by OwnLimit, since the start

  // All must outlive it.
  Refusals(ClientTable& clients, ReplyWriter& replies, Remarks& remarks)
      : clients_(clients), replies_(replies), remarks_(remarks) {}

  // Refuses a request that has had no effect. A write is answered in its turn. Any other request must be the
  // next one to be answered. `body`: the request's record.
  void refuse(ExceededLimit exceeded, ClientConnection& connection, const Asked& asked, std::string_view body,
              Instant now);
  // Only logs and counts. It is for a refusal that is already on its way: in the leader's transaction, in a
  // response that has begun, or as the end of the connection.
  void report(ExceededLimit exceeded, std::string_view address);

  const Counts& counts() const { return counts_; }

 private:
  ClientTable& clients_;
  ReplyWriter& replies_;
  Remarks& remarks_;
  Counts counts_{};
};

// The code that ClickHouse gets for the error of a transaction.
ErrorCode keeper_error_of_transaction(ErrorCode err);

}  // namespace paddock::zookeeper
