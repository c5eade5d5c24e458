#include "client/blocking_client.h"

#include <stdexcept>

namespace paddock::client {
namespace {

ConnectString parse_or_throw(std::string_view servers) {
  auto parsed = parse_connect_string(servers);
  if (!parsed) throw std::invalid_argument(parsed.fault().message);
  return std::move(parsed).value();
}

// Sets the watch in each later session, and again after the server has rejected it.
Async<void> keep_persistent_watch(ClientPtr zk, std::string path, AddWatchMode mode, std::stop_token stop) {
  constexpr int64_t kRetryMs = 1000;
  Wakeup wake(zk->executor());
  bool is_set = true;
  const auto states = zk->listen_state([&](const ConnectionState& state) {
    if (state == ConnectionState::lost) is_set = false;
    wake.notify();
  });
  const Limits until_stopped(stop);
  while (!stop.stop_requested() && !zk->ended()) {
    if (std::exchange(is_set, true)) {
      co_await wake.wait(until_stopped);
      continue;
    }
    const Outcome<Nothing> added =
        co_await zk->under(until_stopped).async_add_watch(path, mode, use_awaitable);
    if (added) continue;
    is_set = false;
    const Limits pause(Deadline::in_ms(kRetryMs), stop);
    co_await wake.wait(pause);
  }
}

// Removes the watches of a path when its last listener has gone.
struct PersistentWatch {
  PersistentWatch(ClientPtr client, std::string watched, AddWatchMode mode)
      : zk(std::move(client)), path(std::move(watched)) {
    boost::asio::co_spawn(zk->executor(), keep_persistent_watch(zk, path, mode, stop.get_token()),
                          boost::asio::detached);
  }
  ~PersistentWatch() {
    stop.request_stop();
    events.cancel();
    zk->forget_watches(path);
  }
  const ClientPtr zk;
  const std::string path;
  std::stop_source stop;
  Subscription events;
};

}  // namespace

BlockingClient::BlockingClient(const ConnectString& servers, ClientOptions options)
    : loop_(BlockingLoop::start(servers, options)) {}

BlockingClient::BlockingClient(std::string_view servers, ClientOptions options)
    : BlockingClient(parse_or_throw(servers), std::move(options)) {}

BlockingClient::~BlockingClient() {
  close();
}

Outcome<Created> BlockingClient::create(std::string path, NewData data, CreateOptions options,
                                        Limits limits) {
  return run([&] { return client()->under(limits).async_create(path, data, options, use_awaitable); });
}
Outcome<Nothing> BlockingClient::remove(std::string path, int32_t version, Limits limits) {
  return run([&] { return client()->under(limits).async_remove(path, version, use_awaitable); });
}
Outcome<Stat> BlockingClient::exists(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_exists(path, false, use_awaitable); });
}
Outcome<NodeData> BlockingClient::get(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_get(path, false, use_awaitable); });
}
Outcome<Stat> BlockingClient::set(std::string path, NewData data, int32_t version, Limits limits) {
  return run([&] { return client()->under(limits).async_set(path, data, version, use_awaitable); });
}
Outcome<Children> BlockingClient::children(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_children(path, false, use_awaitable); });
}
Outcome<TransactionResults> BlockingClient::commit(Transaction transaction, Limits limits) {
  return run([&] { return client()->under(limits).async_commit(transaction, use_awaitable); });
}
Outcome<Nothing> BlockingClient::sync(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_sync(path, use_awaitable); });
}
Outcome<std::vector<std::string>> BlockingClient::ephemerals(std::string prefix, Limits limits) {
  return run([&] { return client()->under(limits).async_ephemerals(prefix, use_awaitable); });
}
Outcome<int32_t> BlockingClient::count_descendants(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_count_descendants(path, use_awaitable); });
}
Outcome<std::string> BlockingClient::raw(OpCode type, std::string body, Limits limits) {
  return run([&] { return client()->under(limits).async_raw(type, body, use_awaitable); });
}

Outcome<Stat> BlockingClient::Fresh::exists(std::string path, Limits limits) const {
  return client_->run(
      [&] { return client_->client()->under(limits).fresh().async_exists(path, false, use_awaitable); });
}
Outcome<NodeData> BlockingClient::Fresh::get(std::string path, Limits limits) const {
  return client_->run(
      [&] { return client_->client()->under(limits).fresh().async_get(path, false, use_awaitable); });
}
Outcome<Children> BlockingClient::Fresh::children(std::string path, Limits limits) const {
  return client_->run(
      [&] { return client_->client()->under(limits).fresh().async_children(path, false, use_awaitable); });
}
Outcome<std::pair<std::vector<OwnedAcl>, Stat>> BlockingClient::Fresh::get_acl(std::string path,
                                                                               Limits limits) const {
  return client_->run(
      [&] { return client_->client()->under(limits).fresh().async_get_acl(path, use_awaitable); });
}

Outcome<Nothing> BlockingClient::ensure_path(std::string path, Limits limits) {
  return run([&] { return client::ensure_path(client(), path, limits); });
}
Outcome<std::vector<std::string>> BlockingClient::list_tree(std::string path, Limits limits) {
  return run([&] { return client::list_tree(client(), path, limits); });
}
Outcome<Nothing> BlockingClient::remove_tree(std::string path, Limits limits) {
  return run([&] { return client::remove_tree(client(), path, limits); });
}
Outcome<Nothing> BlockingClient::create_with_parents(std::string path, std::string data,
                                                     CreateOptions options, Limits limits) {
  return run([&]() -> Async<Outcome<Nothing>> {
    const ErrorCode err = co_await client::create_with_parents(client(), path, data, options, limits);
    co_return Outcome<Nothing>{err, {}, limits.cause()};
  });
}
Outcome<Nothing> BlockingClient::create_or_set(std::string path, std::string data, Limits limits) {
  return run([&] { return client::create_or_set(client(), path, data, limits); });
}
Outcome<Created> BlockingClient::create_protected(ProtectedNode node) {
  return run([&] { return client::create_protected(client(), node); });
}

ReadResults<NodeData> BlockingClient::get_each(std::vector<std::string> paths, Limits limits) {
  return run([&] { return client::get_each(client(), std::move(paths), limits); });
}
ReadResults<Children> BlockingClient::list_each(std::vector<std::string> paths, Limits limits) {
  return run([&] { return client::list_each(client(), std::move(paths), limits); });
}
ReadResults<Stat> BlockingClient::stat_each(std::vector<std::string> paths, Limits limits) {
  return run([&] { return client::stat_each(client(), std::move(paths), limits); });
}

Outcome<NodeData> BlockingClient::update(const std::string& path, const Change& change,
                                         const Limits& limits) {
  for (;;) {
    Outcome<NodeData> node = get(path, limits);
    if (node.err == ErrorCode::connection_loss) continue;
    if (!node) return node;
    std::optional<std::string> data = change(node.value);
    if (!data) return node;
    const Outcome<Stat> written = set(path, data, node.value.stat.version, limits);
    if (written.err == ErrorCode::bad_version) continue;
    return {written.err, {std::move(*data), false, written.value}, written.cause};
  }
}

Outcome<std::pair<std::vector<OwnedAcl>, Stat>> BlockingClient::get_acl(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_get_acl(path, use_awaitable); });
}
Outcome<Stat> BlockingClient::set_acl(std::string path, std::vector<OwnedAcl> acl, int32_t version,
                                      Limits limits) {
  return run([&] { return client()->under(limits).async_set_acl(path, acl, version, use_awaitable); });
}
Outcome<Nothing> BlockingClient::add_auth(std::string scheme, std::string data, Limits limits) {
  return run([&] { return client()->under(limits).async_add_auth(scheme, data, use_awaitable); });
}
Outcome<std::vector<Identity>> BlockingClient::who_am_i(Limits limits) {
  return run([&] { return client()->under(limits).async_who_am_i(use_awaitable); });
}

Outcome<Subscription> BlockingClient::watch(const std::string& path, EventListener listener,
                                            AddWatchMode mode, Limits limits) {
  if (is_inherited()) return {ErrorCode::api_error, {}, Cause::forked};
  Subscription events = loop_->subscribe([&](const CallbackScope& callbacks) {
    auto watched = std::make_shared<PersistentWatch>(client(), path, mode);
    watched->events = mode == AddWatchMode::persistent_recursive
                          ? client()->listen_events_below(path, callbacks.wrap(listener))
                          : client()->listen_events(path, callbacks.wrap(listener));
    return watched;
  });
  Outcome<Nothing> added = add_watch(path, mode, limits);
  while (added.err == ErrorCode::connection_loss) added = add_watch(path, mode, limits);
  if (!added) return {added.err, {}, added.cause};
  return {ErrorCode::ok, std::move(events)};
}

Outcome<Stat> BlockingClient::exists_and_watch(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_exists(path, true, use_awaitable); });
}
Outcome<NodeData> BlockingClient::get_and_watch(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_get(path, true, use_awaitable); });
}
Outcome<Children> BlockingClient::children_and_watch(std::string path, Limits limits) {
  return run([&] { return client()->under(limits).async_children(path, true, use_awaitable); });
}
Outcome<Nothing> BlockingClient::add_watch(std::string path, AddWatchMode mode, Limits limits) {
  return run([&] { return client()->under(limits).async_add_watch(path, mode, use_awaitable); });
}
Outcome<Nothing> BlockingClient::remove_watches(std::string path, WatcherType type, Limits limits) {
  return run([&] { return client()->under(limits).async_remove_watches(path, type, use_awaitable); });
}

Subscription BlockingClient::listen_events(EventListener listener) {
  return loop_->subscribe([&](const CallbackScope& callbacks) {
    return std::make_shared<Subscription>(client()->listen_events(callbacks.wrap(std::move(listener))));
  });
}
Subscription BlockingClient::listen_events(const std::string& path, EventListener listener) {
  return loop_->subscribe([&](const CallbackScope& callbacks) {
    return std::make_shared<Subscription>(client()->listen_events(path, callbacks.wrap(std::move(listener))));
  });
}
Subscription BlockingClient::listen_events_below(const std::string& path, EventListener listener) {
  return loop_->subscribe([&](const CallbackScope& callbacks) {
    return std::make_shared<Subscription>(
        client()->listen_events_below(path, callbacks.wrap(std::move(listener))));
  });
}
Subscription BlockingClient::listen_state(std::function<void(const ConnectionState&)> listener) {
  return loop_->subscribe([&](const CallbackScope& callbacks) {
    callbacks.make_urgent();
    return std::make_shared<Subscription>(client()->listen_state(callbacks.wrap(std::move(listener))));
  });
}

Outcome<Nothing> BlockingClient::wait_connected(Limits limits) {
  return run([&]() -> Async<Outcome<Nothing>> {
    const ClientPtr& zk = client();
    Wakeup wake(zk->executor());
    const auto states = zk->listen_state([&wake](const ConnectionState&) { wake.notify(); });
    while (zk->connection_state() != ConnectionState::connected) {
      if (zk->ended()) co_return Outcome<Nothing>{ErrorCode::session_expired, {}};
      const bool notified = co_await wake.wait(limits);
      if (!notified) co_return Outcome<Nothing>{ErrorCode::operation_timeout, {}, limits.cause()};
    }
    co_return Outcome<Nothing>{};
  });
}

void BlockingClient::close() {
  constexpr int64_t kCloseTimeoutMs = 2000;
  if (loop_->on_client_thread()) return client()->close([](const Outcome<Nothing>&) {});
  run([this] {
    const bool connected = connection_state() == ConnectionState::connected;
    return client()->within_ms(connected ? kCloseTimeoutMs : 0).async_close(use_awaitable);
  });
}

void BlockingClient::set_servers(std::vector<HostPort> hosts) {
  if (loop_->warn_if_inherited()) return;
  call([&] { client()->set_servers(std::move(hosts)); });
}

ConnectionState BlockingClient::connection_state() const {
  return is_inherited() ? ConnectionState::closed : client()->connection_state();
}

SessionId BlockingClient::session_id() const {
  return is_inherited() ? SessionId() : client()->session_id();
}

std::chrono::milliseconds BlockingClient::session_timeout() const {
  return std::chrono::milliseconds(is_inherited() ? 0 : client()->negotiated_timeout_ms());
}

std::string BlockingClient::last_error() const {
  return is_inherited() ? std::string(ProcessCheck::kExplanation) : client()->last_error();
}

SessionHandle BlockingClient::session_handle() const {
  if (loop_->warn_if_inherited()) return {};
  return loop_->call([this] { return client()->session_handle(); });
}

}  // namespace paddock::client
