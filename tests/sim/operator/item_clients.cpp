#include "tests/sim/operator/item_clients.h"

#include <charconv>
#include <utility>

#include "protocol/client/records.h"
#include "protocol/jute/codec.h"

namespace paddock::sim {
namespace {

constexpr int64_t kItemCallTimeoutMs = 1000;

// Other names, such as "zookeeper", are skipped.
void add_item(Items& items, std::string_view name) {
  Item item = 0;
  if (std::from_chars(name.data(), name.data() + name.size(), item).ec == std::errc()) items.insert(item);
}

}  // namespace

Items znode_items(const znode::State& state) {
  Items items;
  const znode::Tree& tree = state.tree();
  for (auto node = tree.first_child(znode::kRoot); node != znode::kNoNode; node = tree.next_sibling(node))
    add_item(items, tree.name(node));
  return items;
}

Items etcd_items(const znode::State& state) {
  Items items;
  for (const std::string& key : etcd::testing::stored_keys(state)) add_item(items, key);
  return items;
}

ItemClient::Action ItemClient::begin(Action action) {
  if (action == Action::local_read && !synced_) action = Action::linearizable_read;
  if (action == Action::write) item_ = checker_.begin_write();
  start_ = action == Action::local_read ? *synced_ : checker_.start();
  in_flight_ = action;
  return action;
}

void ItemClient::succeeded(const Items& items, int64_t position) {
  if (in_flight_ == Action::write) {
    world_.tell("a client has written item {} at {:#x}", item_, position);
    ++writes_;
    return checker_.acknowledged(item_, position);
  }
  world_.tell("a client has read {} items at {:#x}", items.size(), position);
  checker_.read(start_, items, position);
  linearizable_reads_ += in_flight_ == Action::linearizable_read ? 1 : 0;
  synced_ = start_;
}

// --- ZooKeeper

void ZnodeClient::act(EtcdPort& server, Action action) {
  if (!connection_) return connect(server.server());
  session_->tick(now());
  if (!in_flight_ && session_->state() == client::SessionState::connected) submit(begin(action));
  exchange();
}

void ZnodeClient::connect(Server& server) {
  if (!server.up()) return;
  if (!session_ || session_->state() == client::SessionState::expired)
    session_ = std::make_unique<client::Session>(
        client::SessionOptions{.timeout_ms = world_.knobs.session_timeout_ms});
  port_ = &server.clients();
  connection_ = port_->accept(machine_, *this);
  connection_->listen(
      Side::first, [this] { disconnected(); }, nullptr);
}

void ZnodeClient::submit(Action action) {
  using client::OpCode;
  constexpr auto kNoWatch = client::WatchIntent::none;
  if (action == Action::write) {
    const std::string path = fmt::format("/{}", item_);
    const client::CreateRequest request{path, "", {client::Acl{client::kPermAll, {"world", "anyone"}}}, 0};
    return session_->submit(++tag_, OpCode::create, jute::encoded(request), kNoWatch, {});
  }
  std::string body = jute::encoded(client::PathWatchRequest{"/", false});
  if (action == Action::local_read)
    return session_->submit(++tag_, OpCode::get_children, std::move(body), kNoWatch, {});
  session_->submit_fresh(++tag_, OpCode::get_children, std::move(body), kNoWatch, {});
}

void ZnodeClient::exchange() {
  for (const client::SessionEvent& event : session_->take_events()) {
    const auto* reply = std::get_if<client::Replied>(&event);
    if (reply == nullptr || reply->tag != tag_ || !in_flight_) continue;
    if (reply->err == ErrorCode::ok) {
      Items items;
      if (in_flight_ != Action::write) {
        const auto response = jute::decoded<client::GetChildrenResponse>(reply->body);
        for (const auto& child : response.value().children) add_item(items, child.view());
      }
      succeeded(items, reply->zxid.value);
    }
    in_flight_.reset();
  }
  if (session_->wants_disconnect()) return leave();
  if (!session_->has_output()) return;
  const std::string bytes = session_->take_output();
  connection_->send(Side::first, bytes.size(),
                    [port = port_, at = connection_.get(), bytes] { port->bytes_arrived(at, bytes); });
}

void ZnodeClient::connected() {
  session_->connected(now());
  exchange();
}

void ZnodeClient::received(const std::string& bytes) {
  const bool is_valid = session_->received(bytes, now());
  require(is_valid || session_->state() != client::SessionState::connected, "C2",
          "a response is out of order");
  exchange();
}

void ZnodeClient::disconnected() {
  connection_.reset();
  session_->disconnected(now());
  in_flight_.reset();
  synced_.reset();
}

void ZnodeClient::leave() {
  if (!connection_) return;
  connection_->close(Side::first);
  disconnected();
}

// --- etcd

void KeyClient::act(EtcdPort& server, Action action) {
  if (in_flight_ && !call_->is_over && world_.scheduler.now() < deadline_) return;
  if (in_flight_) take_response();
  if (port_ == nullptr || port_->server().life() != life_) {
    if (!server.is_up()) return;
    port_ = &server;
    life_ = server.server().life();
    synced_.reset();
  }
  deadline_ = world_.scheduler.now().plus_ms(kItemCallTimeoutMs);
  if (begin(action) == Action::write) {
    call_ = &port_->open(etcd::Method::put, etcd::encode(etcd::PutRequest{std::to_string(item_)}));
    return;
  }
  const etcd::RangeRequest request{
      .key = etcd::kZeroByte, .range_end = etcd::kZeroByte, .serializable = in_flight_ == Action::local_read};
  call_ = &port_->open(etcd::Method::range, etcd::encode(request));
}

void KeyClient::take_response() {
  if (!call_->is_over) port_->cancel(*call_);
  if (call_->code != etcd::GrpcCode::ok) {
    port_ = nullptr;
  } else if (in_flight_ == Action::write) {
    succeeded({}, call_->response<etcd::PutResponse>().header.revision);
  } else {
    const auto response = call_->response<etcd::RangeResponse>();
    Items items;
    for (const etcd::KeyValue& kv : response.kvs) add_item(items, kv.key);
    succeeded(items, response.header.revision);
  }
  in_flight_.reset();
}

void KeyClient::leave() {
  if (in_flight_) take_response();
  port_ = nullptr;
}

}  // namespace paddock::sim
