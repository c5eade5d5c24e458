// KeeperExtensions implements paddock.keeperExtensions: it recognizes ClickHouse's connections, announces the
// feature flags, answers Keeper's reads, and turns Keeper's writes into requests for the leader.
//
// Owner: Service. Threads: the loop thread.
//
// Invariants
// 1. Only a connection whose first request reads the flags or the API version sees any difference.
// 2. Keeper's writes go only to a leader that is known to prepare them.
// 3. A connection that has seen the write flags does not outlive them. ClickHouse reads them only once.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "protocol/client/keeper.h"
#include "server/replica/api/front_end.h"
#include "server/zookeeper/connections/notifier.h"
#include "server/zookeeper/connections/refusals.h"
#include "server/zookeeper/connections/remarks.h"

namespace paddock::zookeeper {

// A write in the form that the leader prepares (client::keeper::kExtendedMulti).
struct ExtendedMulti {
  std::string body;
  std::string marks;  // znode::keeper_marks(); empty: the request is malformed

  // Nothing: it is an ordinary write.
  static std::optional<ExtendedMulti> of(client::OpCode type, std::string_view body);
};

class KeeperExtensions {
 public:
  // All must outlive it.
  struct Parts {
    const Options& options;
    const replica::ServerState& server;
    const znode::State& state;
    ClientTable& clients;
    ReplyWriter& replies;
    znode::Watches& watches;
    Notifier& notifier;
    PinnedValues& pinned_values;
    Remarks& remarks;
    Refusals& refusals;
  };
  explicit KeeperExtensions(const Parts& parts) : parts_(parts) {}

  // The flags that a new connection gets. 0: the setting is off.
  client::keeper::Flags flags() const;
  // The dialect of a connection whose first request, apart from pings and authentication, is this one.
  Dialect dialect_of(client::OpCode type, std::string_view body) const;
  // Answers the read of a Keeper connection. False: it is an ordinary read, and nothing was done.
  bool answer(ClientConnection& connection, const Asked& asked, const znode::ReadRequest& request,
              Instant now);

  // Call it before the requests of the last role are resubmitted.
  void role_began();
  // Call it before each transaction is applied.
  void before(const txn::Txn& txn) {
    if (!parts_.pinned_values.is_empty()) preserve_streams(txn);
  }

 private:
  void announce(ClientConnection& connection, const Asked& asked, std::string_view path, Instant now);
  void read(ClientConnection& connection, const Asked& asked, const znode::ReadRequest& request, Instant now);
  void preserve_streams(const txn::Txn& txn);

  const Parts parts_;
};

}  // namespace paddock::zookeeper
