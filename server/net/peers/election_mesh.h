// ElectionMesh: the election port (docs/protocol/quorum.md section 2). Carries notifications between this
// server and every other one that has something to say or to hear; knows nothing of what they mean.
//
// Between two servers there is one connection, and the larger id opens it: the smaller dials, says its hello
// and waits to be called back. Both sides keep this rule, so it works with Java's servers in either role.
//
// If the own addresses have a shared port, the mesh also listens there, and passes learners to the handler.
//
// Owner: the host. Threads: everything runs on the one io_context thread that the caller runs.
//
// Invariants
// 1. Nothing that arrives, and no name that cannot be resolved, is a fault of this server: the connection
//    goes.
// 2. Connections that have not said hello are few, and each has a deadline.
// 3. A message to a peer without a connection waits, until a newer one replaces it; nothing else is
//    queued.
// 4. It decides nothing about a caller's identity. It reports to PeerIdentity
//    (server/peer_identity/identity.h), and carries out the decisions.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/quorum/records.h"
#include "server/net/peers/peer_address.h"

namespace boost::asio {
class io_context;
}

namespace paddock::peer_identity {
class PeerIdentity;
}

namespace paddock::net {

struct PeerLogins;
class PeerSecurity;
class Stream;

struct ElectionMeshOptions {
  ServerId self;
  // This server's own election addresses, as the others have them configured: said in the hello, and listened
  // on.
  std::vector<PeerAddress> own;
  bool listen_on_all = false;         // quorumListenOnAllIPs
  std::string listen_host = {};       // not empty: listened on instead of the host in `own`
  int32_t listen_port = 0;            // not 0: listened on instead of the shared port in `own`
  int64_t connect_timeout_ms = 5000;  // also for what was sent and is not taken
  int64_t hello_timeout_ms = 10000;
  int64_t first_rest_ms = 100;  // between two dials that led to no connection; later rests are longer
  size_t max_half_open = 64;  // connections without a hello; the oldest gives way
  size_t max_strangers = 64;  // peers that nobody configured
  bool keep_alive = false;
  bool verifies_addresses = false;           // paddock.verifyPeerAddresses
  std::shared_ptr<PeerSecurity> security;    // null: nothing is secured
  std::shared_ptr<const PeerLogins> logins;  // null: nobody logs in
  uint64_t directory = 0;                    // the id of this server's data directory; 0: it has none
  bool follows_moved_peers = false;          // paddock.followMovedPeers
};

class ElectionHandler {
 public:
  virtual ~ElectionHandler() = default;
  virtual void on_notification(ServerId from, const quorum::Notification& message) = 0;
  // A connection is there.
  virtual void on_peer_up(ServerId peer) = 0;
  // Its connection broke, or it answered a dial by refusing: nobody listens there now.
  virtual void on_peer_down(ServerId peer) = 0;
  // It does not find this server at the address that it has for this id.
  virtual void on_refused(ServerId peer, const std::string& expected_address, bool peer_has_data) = 0;
  // It has not found this server there yet. `may_observe`: it leads, and admits this server without a vote.
  virtual void on_unverified(ServerId /*peer*/, const std::string& /*expected_address*/, bool /*may_observe*/) {}
  // The treatment of callers that DNS does not name depends on these two.
  virtual bool has_data() const { return false; }
  virtual bool leads_without(ServerId /*member*/) const { return false; }
  // Whether the sender has its own data of this server's cluster. Only then are its addresses used.
  virtual bool is_of_this_cluster(const quorum::Notification& /*message*/) const { return false; }
  // Whether its data is known to belong to a different cluster. An empty server is of neither kind.
  virtual bool is_of_another_cluster(const quorum::Notification& /*message*/) const { return false; }
  // Only with a shared port: a connection for LearnerLinks::adopt().
  virtual void on_learner(Stream&& /*stream*/, std::string_view /*received*/) {}
  // Only with a shared port: etcd responds at a peer's address. It is called at each attempt.
  virtual void on_etcd_found(const PeerAddress& /*address*/) {}
  // The answer to a DirectoryQuery. Empty if this server offers none.
  virtual std::string member_directory() { return {}; }
  // For the log, seldom: somebody broke the protocol, or a peer cannot be reached for a new reason.
  virtual void on_election_remark(std::string_view text) = 0;
  // Called once after a batch of the above, when everything that was ready has been handed over.
  virtual void on_batch_end() = 0;
};

class ElectionMesh {
 public:
  // The handler outlives the mesh.
  ElectionMesh(boost::asio::io_context& io, const ElectionMeshOptions& options, ElectionHandler& handler);
  // Closes everything without telling the handler.
  ~ElectionMesh();
  ElectionMesh(const ElectionMesh&) = delete;
  ElectionMesh& operator=(const ElectionMesh&) = delete;

  // A fault names the address that is taken. An own name that cannot be resolved yet, or whose address this
  // machine does not have, is tried again once a second.
  Status listen();
  // Listens there instead, and says so in every hello from now on. Connections that are there stay.
  Status move(const std::vector<PeerAddress>& own);
  // Of the first address; 0 while not listening.
  uint16_t port() const;
  // This process answers a probe with this number.
  int64_t instance() const;
  // Why the last attempt to reach this peer failed. Empty if there has been a connection since.
  std::string dial_failure(ServerId peer) const;
  // Whether the last connection with this peer showed that it has a shared port.
  bool shares_port(ServerId peer) const;
  // For dialing another port of this peer. The result must not outlive the mesh.
  FallbackAddress fallback_address(ServerId peer) const;
  // The host reports its role and its learner links there, and then calls carry_out_decisions().
  peer_identity::PeerIdentity& identity() const;
  void carry_out_decisions();
  // Drops the connection to a member whose address has changed, and dials it.
  void reconnect(ServerId peer);
  // Who is configured, and where; replaces what was said before. Connections that are there stay.
  void set_peers(const std::map<ServerId, std::vector<PeerAddress>>& peers, int64_t config_version = 0);
  // Requires: not to oneself. To a peer whose address is not known it waits for one.
  void send(ServerId to, const quorum::Notification& message);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace paddock::net
