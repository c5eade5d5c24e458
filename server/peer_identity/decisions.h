// The values that PeerIdentity (identity.h) exchanges with its host.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/quorum/records.h"

namespace paddock::peer_identity {

// One incoming connection on the election port. The host numbers them, and reuses no number.
using CallId = StrongId<struct CallIdTag, uint64_t>;
using ProbeId = StrongId<struct ProbeIdTag, uint64_t>;

// --- Inputs

// An election address, as it is configured.
struct Address {
  std::string host;  // a name, or a numeric address without brackets
  int32_t port = 0;
  int32_t shared_port = 0;  // the quorum port, if that carries elections
  friend bool operator==(const Address&, const Address&) = default;
};
using Addresses = std::vector<Address>;

struct Options {
  ServerId self;
  int64_t instance = 0;              // a random number that identifies this process
  uint64_t directory = 0;            // the id of this server's data directory; 0: it has none
  bool verifies_addresses = false;   // paddock.verifyPeerAddresses
  bool follows_moved_peers = false;  // paddock.followMovedPeers
  int64_t connect_timeout_ms = 5000;
};

// A caller that has sent its hello, and has passed TLS and the login.
struct Caller {
  CallId call;
  quorum::ElectionHello hello;
  std::string remote;  // its address and port, for the log
  std::string source;  // its numeric address
};

// The state of this server's engine.
struct Role {
  bool leads = false;        // also before its epoch is established
  bool serves = false;       // its epoch is established
  bool may_propose = false;  // it leads, serves, and is not transferring the leadership
  ServerId leader{-1};
  uint32_t epoch = 0;  // the durable current epoch
};

// Queries about this server. Each returns what the host already knows, and changes nothing.
class LocalServer {
 public:
  virtual ~LocalServer() = default;
  virtual bool has_data() const = 0;
  // It leads an established epoch, and no learner is connected under that id.
  virtual bool leads_without(ServerId member) const = 0;
  // The sender has its own data of this server's cluster.
  virtual bool is_of_this_cluster(const quorum::Notification& message) const = 0;
  // The sender has data of a different cluster. An empty server is of neither kind.
  virtual bool is_of_another_cluster(const quorum::Notification& message) const = 0;
  // Whether the last successful lookup of `host` returned this numeric address.
  virtual bool resolves_to(const std::string& host, const std::string& address) const = 0;
};

// --- Decisions. Each call ends with one Admit or one Dismiss.

// The connection replaces the one that `server` has, unless that server is to be called back.
struct Admit {
  CallId call;
  ServerId server;
  bool calls_back = false;     // if an address is known
  bool reads_request = false;  // with `calls_back`: pass the caller's message to take_request()
  bool shares_port = false;
  std::optional<Address> address;  // of a server that no configuration lists
};
// Send the frames, if there are any, and close the connection.
struct Dismiss {
  CallId call;
  std::string frames;
};
// Send the frames. The caller keeps waiting.
struct Inform {
  CallId call;
  std::string frames;
};
// Pass the caller's first message to take_first_message(), and keep it for the admission.
struct ReadFirstMessage {
  CallId call;
};
// Ask which process listens at the member's configured addresses, and at no others. Pass the answer or the
// failure to take_probe_result().
struct StartProbe {
  ProbeId probe;
  ServerId server;
  std::string pinned;  // not empty: dial this numeric address instead of the first name
  int64_t timeout_ms = 0;
};
// Its result is no longer needed. It may have ended already.
struct CancelProbe {
  ProbeId probe;
};
// The member's fallback address has become known. Dial it, unless it is connected.
struct DialMember {
  ServerId server;
};
// Close the member's connection, and dial it again.
struct Reconnect {
  ServerId server;
};
// For the log.
struct Remark {
  std::string text;
};
using Decision = std::variant<Admit, Dismiss, Inform, ReadFirstMessage, StartProbe, CancelProbe, DialMember,
                              Reconnect, Remark>;

// For health: two running processes claim this id, and this server refuses one of them.
struct DuplicateId {
  ServerId server;
  std::string configured;  // the address at which the admitted one answers
  std::string refused;     // the numeric address from which the other one calls
};

}  // namespace paddock::peer_identity
