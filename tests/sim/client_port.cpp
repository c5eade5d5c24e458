#include "tests/sim/client_port.h"

#include <algorithm>
#include <utility>

#include "protocol/client/ping_scan.h"
#include "protocol/jute/endian.h"
#include "tests/sim/observer.h"
#include "tests/sim/server.h"
#include "tests/sim/world.h"

namespace paddock::sim {
namespace {

constexpr int64_t kServicePatienceMs = 250;  // as server/net/clients/client_server.h

}  // namespace

std::shared_ptr<Connection> ClientPort::accept(Machine client, ClientEnd& end) {
  auto connection = world_.net.connect(client, self_.machine());
  const ConnectionId id{++last_id_};
  clients_[id] = {connection, &end, {}, false, false, {}};
  connection->listen(
      Side::second,
      [this, id] {
        clients_.erase(id);
        world_.observer->client_gone(self_, id);
        self_.input([id](replica::TestReplica& replica, Now now) { replica.client_disconnected(id, now); });
      },
      nullptr);
  self_.input([id, client](replica::TestReplica& replica, Now now) {
    replica.client_connected(id, address_of(client), now);
  });
  connection->send(Side::second, 0, [&end] { end.connected(); });
  return connection;
}

void ClientPort::bytes_arrived(const Connection* connection, std::string bytes) {
  for (auto& [id, client] : clients_) {
    if (client.connection.get() != connection) continue;
    client.inbox += bytes;
    client.unscanned_bytes += bytes.size();
    client.pings.client_sends(bytes);
    client.has_news = true;
    self_.input([this, id = id](replica::TestReplica& replica, Now now) {
      const auto found = clients_.find(id);
      if (found != clients_.end()) take_frames(id, found->second, replica, now);
    });
    return;
  }
}

bool ClientPort::awaits_service(Client& client, const replica::TestReplica& replica, Now now) {
  if (client.greeted || !replica.may_serve_soon(now)) return false;
  if (!client.waits_since) client.waits_since = now.monotonic;
  return now.monotonic < client.waits_since->plus_ms(kServicePatienceMs);
}

bool ClientPort::take_frames(ConnectionId id, Client& client, replica::TestReplica& replica, Now now) {
  bool took = false;
  while (!client.dropped && client.inbox.size() >= 4 && !awaits_service(client, replica, now) &&
         !replica.throttled(id)) {
    const auto size = static_cast<size_t>(jute::load_int(client.inbox.data()));
    if (client.inbox.size() < 4 + size) break;
    const std::string frame = client.inbox.substr(4, size);
    client.pings.server_reads(std::string_view(client.inbox).substr(0, 4 + size), now.monotonic);
    client.inbox.erase(0, 4 + size);
    world_.observer->client_frame(self_, id, frame);
    client.dropped = !replica.client_frame(id, frame, now);
    if (!std::exchange(client.greeted, true) && client.waits_since && !client.dropped)
      world_.coverage.insert("a client waits for an election");
    took = true;
  }
  // As server/net/clients/backlog_watch.h does.
  const bool has_backlog = !client.dropped && !client.inbox.empty();
  if (!has_backlog) client.has_news = false;
  if (client.has_news && replica.is_rate_limited(id)) {
    client.has_news = false;
    client.pings.server_reads_ahead(now.monotonic);
    replica.client_backlog(id, true, false, now);
    std::string_view input = client.inbox;
    input.remove_prefix(input.size() - std::min(input.size(), std::exchange(client.unscanned_bytes, 0)));
    if (const int32_t pings = client::scan_pings(input); pings > 0) replica.client_backlog_pings(id, pings, now);
    took = true;
  }
  return took;
}

bool ClientPort::resume(replica::TestReplica& replica, Now now) {
  bool took = false;
  for (auto& [id, client] : clients_) took |= take_frames(id, client, replica, now);
  return took;
}

void ClientPort::send(zookeeper::ClientOutput&& output) {
  const auto found = clients_.find(output.connection);
  if (found == clients_.end()) return;
  Client& client = found->second;
  world_.observer->client_output(self_, output.connection, output.bytes);
  if (client.pings.server_sends(output.bytes, self_.now().monotonic))
    world_.coverage.insert("an unrequested ping response");
  if (!output.bytes.empty()) {
    client.connection->send(Side::second, output.bytes.size(),
                            [end = client.end, bytes = std::move(output.bytes)] { end->received(bytes); });
  }
  if (!output.close) return;
  client.connection->close(Side::second);
  world_.observer->client_gone(self_, output.connection);
  clients_.erase(found);
}

void ClientPort::process_ended(bool lossy) {
  for (auto& [id, client] : clients_) {
    client.connection->abandon(Side::second, lossy);
    world_.observer->client_gone(self_, id);
  }
  clients_.clear();
}

}  // namespace paddock::sim
