// Observer: receives the events of all servers. This base class writes them to the trace. A subclass checks
// rules too, and calls the base class first.
#pragma once

#include <map>
#include <string_view>
#include <tuple>

#include "protocol/base/time.h"
#include "protocol/quorum/records.h"
#include "server/zab/ready.h"

namespace paddock::sim {

class Server;
struct World;

class Observer {
 public:
  // Becomes World::observer.
  explicit Observer(World& world);
  virtual ~Observer() = default;
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;

  // --- Servers
  virtual void server_starts(Server& server, const store::Recovered& recovered);
  virtual void server_ended(Server&) {}
  // Before `work` is handed to the disk.
  virtual void disk_asked(Server& server, const store::LogWork& work);
  // A batch was processed, and none of its output has left the server.
  virtual void stepped(Server& server);

  // --- Between servers
  virtual void vote_sent(Server& server, const zab::NotificationOut& vote);
  virtual void packet_sent(Server& server, LinkId link, ServerId peer, const quorum::QuorumPacket& packet);
  // `sent` is by the clock of the world.
  virtual void packet_received(Server&, LinkId, ServerId /*peer*/, const quorum::QuorumPacket&,
                               Instant /*sent*/) {}
  // A part of a packet has arrived.
  virtual void part_received(Server&, ServerId /*peer*/) {}
  virtual void link_ended(Server&, LinkId) {}

  // --- Clients' connections, at the server
  virtual void client_frame(Server&, ConnectionId, std::string_view /*frame*/) {}
  virtual void client_output(Server&, ConnectionId, std::string_view /*bytes*/) {}
  virtual void client_gone(Server&, ConnectionId) {}

 protected:
  World& world_;

 private:
  using RoleState = std::tuple<zab::Role, ServerId, zab::Phase, bool>;
  std::map<ServerId, RoleState> traced_roles_;
};

}  // namespace paddock::sim
