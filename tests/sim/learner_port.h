// LearnerPort: one server's learner links, those it opened to a leader and those that learners opened to it.
//
// Owner: the server; process_ended() when its process does.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "tests/support/replica/test_replica.h"
#include "server/zab/ready.h"
#include "tests/sim/net.h"
#include "tests/sim/slow_link.h"

namespace paddock::sim {

class Server;
struct World;

class LearnerPort {
 public:
  LearnerPort(World& world, Server& self) : world_(world), self_(self) {}

  void carry_out(const zab::LinkCommand& command);
  void send(const zab::PacketOut& out);
  void send(const zab::SnapshotOut& out);
  // As it is, whatever the server is taken for.
  void transmit(LinkId link, const Bytes& packet, bool is_urgent = false);
  // The network breaks every connection of this server to its leader, or to its learners.
  void break_links();
  void process_ended(bool lossy);
  // As the host's tick does: whose machine gives no sign.
  void look_for_silence(replica::TestReplica& replica, Now now) const;

  // Another server has opened the link, so this one is its leader or observer master.
  static bool is_accepted(LinkId link);
  // An observer has opened the link to this server's observerMasterPort.
  bool is_of_observer_master(LinkId link) const;
  // The bytes that wait for the bandwidth of the link to this server's leader.
  size_t queued_for_leader() const;
  // The other server of a link; -1 if it is not there any more.
  ServerId peer_of(LinkId link) const;

 private:
  struct Link {
    ServerId peer;
    Side side = Side::first;
    std::shared_ptr<Connection> connection;  // null while it is being opened
    std::string stream_end;                  // the last bytes of a snapshot that is being sent
    std::shared_ptr<SlowLink> output;        // null while it is being opened
    bool is_of_observer_master = false;
  };

  void connect(const zab::ConnectToLeader& command);
  void reach(LinkId link, int32_t port);
  void refused(LinkId link);
  LinkId accept(ServerId learner, std::shared_ptr<Connection> connection);
  void attach(LinkId link);
  void arrived(LinkId link, const Bytes& packet, Instant sent);
  void receiving(const Connection* connection);
  void close(LinkId link);
  void forget(LinkId link);

  World& world_;
  Server& self_;
  std::optional<int32_t> listening_;  // ListenForLearners::port
  uint64_t accepted_ = 0;
  std::map<LinkId, Link> links_;
};

}  // namespace paddock::sim
