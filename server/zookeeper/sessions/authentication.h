// Authentication handles a connection's auth and SASL requests (docs/protocol/client.md section 12), and
// enforces enforce.auth.*. These requests are answered at once, ahead of the connection's queue.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/insight/auth_failures.h"
#include "server/zookeeper/connections/refusals.h"
#include "server/zookeeper/connections/remarks.h"
#include "server/zookeeper/connections/reply_writer.h"

namespace paddock::zookeeper {

class Authentication {
 public:
  // All must outlive it.
  struct Parts {
    const Options& options;
    const znode::State& state;
    ClientTable& clients;
    ReplyWriter& replies;
    ServerCounters& counters;
    Remarks& remarks;
    Refusals& refusals;
  };
  explicit Authentication(const Parts& parts)
      : parts_(parts), failures_(parts.options.limits.auth_failures) {}

  // False: the request is malformed, and the connection must be dropped.
  bool request(ClientConnection& connection, Xid xid, client::OpCode type, std::string_view body,
               Instant now);
  // False: the client lacks a required scheme, and has been refused. That also applies to a ping.
  bool admits(ClientConnection& connection, Xid xid) {
    return parts_.options.access.required_schemes.empty() || has_required_scheme(connection, xid);
  }
  // The options have changed.
  void adjust() { failures_.set_most(parts_.options.limits.auth_failures); }

 private:
  bool has_required_scheme(ClientConnection& connection, Xid xid);
  bool add_auth(ClientConnection& connection, Xid xid, std::string_view body, Instant now);
  void check_lossy_digest(const ClientConnection& connection, const client::AuthPacket& packet, Instant now);
  void check_ensemble(ClientConnection& connection, Xid xid, std::string_view name);
  bool sasl_step(ClientConnection& connection, Xid xid, std::string_view body, Instant now);
  std::unique_ptr<sasl::Exchange> begin_sasl(const SaslOptions& options);
  Status finish_sasl(ClientConnection& connection, const SaslOptions& options);
  void fail_sasl(ClientConnection& connection, Xid xid, const std::string& why, Instant now);
  void reply_sasl(ClientConnection& connection, Xid xid, ErrorCode err, const client::SaslToken& token);
  std::optional<ExceededLimit> limit_on_identities(const ClientConnection& connection,
                                                   const znode::Identities& proved) const;
  void note_failure(const ClientConnection& connection, Instant now);

  const Parts parts_;
  insight::AuthFailures failures_;
  uint64_t exchanges_ = 0;
  Instant next_digest_search_;
};

}  // namespace paddock::zookeeper
