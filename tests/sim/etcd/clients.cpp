#include "tests/sim/etcd/clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/sim/rules.h"

namespace paddock::sim {
namespace {

using etcd::GrpcCode;
using etcd::Method;
using etcd::testing::Exchange;
using etcd::testing::parsed;
using etcd::testing::require_rule;

// Bursts follow each other within this time, so that leases are renewed and calls overlap with long work.
constexpr int64_t kBurstGapMs = 200;
// One in so many gaps is longer, which spreads the bursts over the safety phase.
constexpr int64_t kLongGapEvery = 10;
constexpr int64_t kFinishPollMs = 100;
// The longest lease with all its extensions, and the timeouts of a few calls.
constexpr int64_t kFinishMs = 120'000;

// Slices and fragments are tiny, so that a few keys take the paths of millions.
etcd::ServiceOptions draw_service_options(const Knobs& knobs, Random& random) {
  etcd::ServiceOptions options;
  options.enabled = true;
  options.slice_units = random.one_in(4) ? 4096 : 4 + static_cast<int64_t>(random.below(24));
  options.max_request_bytes = 1200;
  if (random.one_in(2)) options.max_kept_deletion_bytes = 0;
  if (random.one_in(4)) options.auto_compaction_revisions = 5 + static_cast<int64_t>(random.below(30));
  options.progress_interval_ms = 500;
  // With a long tick, the default ends most calls before a failover can decide them.
  if (!random.one_in(4)) options.request_timeout_ms += int64_t{10} * knobs.tick_ms;
  return options;
}

}  // namespace

EtcdClients::EtcdClients(World& world, Random random)
    : world_(world),
      random_(random),
      workload_(Random(random_.next())),
      bursts_(40 + static_cast<int64_t>(random_.below(120))),
      interrupt_every_(5 * random_.below(4)) {
  world.coverage.insert("etcd clients");
  etcd::ServiceOptions options = draw_service_options(world.knobs, random_);
  for (const auto& server : world.servers) {
    if (server->java() != nullptr) continue;
    options.client_url = fmt::format("http://s{}:2379", server->id().value);
    endpoints_.push_back(
        {std::make_unique<EtcdPort>(world, *server, options, history_, Random(random_.next()), [this] {
          note_commits();
          note_responses();
        })});
  }
  if (!endpoints_.empty()) schedule_burst();
}

// --- The safety phase

void EtcdClients::schedule_burst() {
  const int64_t mean_ms = world_.knobs.safety_ms / bursts_ + 1;
  int64_t most_ms = std::min(2 * mean_ms, kBurstGapMs);
  if (random_.one_in(kLongGapEvery)) most_ms += kLongGapEvery * (2 * mean_ms - most_ms);
  const uint64_t gap_ns = random_.below(static_cast<uint64_t>(most_ms) * 1'000'000);
  world_.scheduler.after_ns(static_cast<int64_t>(gap_ns), [this] {
    if (world_.settled) return;
    burst();
    schedule_burst();
  });
}

void EtcdClients::burst() {
  const auto any = [this]() -> Endpoint& { return endpoints_[random_.below(endpoints_.size())]; };
  if (random_.one_in(10)) any().port->slow_down(random_.one_in(2) ? kBurstGapMs : 0);
  if (random_.one_in(15)) any().port->check_rebuild_soon();
  for (uint64_t left = 1 + random_.below(7); left > 0; --left) act(any());
  if (interrupt_every_ > 0 && random_.one_in(interrupt_every_)) write_and_interrupt(any());
}

// The Nemesis seldom hits the few milliseconds between a request and its commit.
void EtcdClients::write_and_interrupt(Endpoint& endpoint) {
  if (!endpoint.port->is_up() || !endpoint.port->host().server().has_leader) return;
  for (int i = 0; i < 3; ++i) {
    auto [method, request] = workload_.write();
    call(endpoint, method, std::move(request), true);
  }
  Server& victim =
      random_.one_in(3) ? world_.server(endpoint.port->host().server().leader) : endpoint.port->server();
  const int64_t commit_us = 4 * world_.knobs.wire.typical_us + world_.knobs.sync.typical_us;
  const uint64_t wait_ns = random_.below(1000 * static_cast<uint64_t>(commit_us));
  world_.scheduler.after_ns(static_cast<int64_t>(wait_ns), [this, &victim] { interrupt(victim); });
}

// After a pause the server may need a snapshot, which hides whether its requests were committed.
void EtcdClients::interrupt(Server& server) {
  if (world_.settled) return;
  world_.tell("s{} loses its connections to the other servers", server.id().value);
  world_.coverage.insert("etcd: writes are interrupted");
  for (const auto& connection : world_.net.open_connections()) {
    const Machine first = connection->machine(Side::first);
    const Machine second = connection->machine(Side::second);
    if (first < kFirstClient && (first == server.machine() || second == server.machine()))
      connection->reset();
  }
  if (random_.one_in(3)) return;
  const uint64_t pause_ms = random_.below(2 * static_cast<uint64_t>(world_.knobs.fault_lasts_ms));
  server.pause(world_.scheduler.now().plus_ms(static_cast<int64_t>(pause_ms)));
}

void EtcdClients::act(Endpoint& endpoint) {
  if (!endpoint.port->is_up()) return;
  const uint64_t action = random_.below(20);
  if (action < 13) {
    const bool is_write = action < 8;
    auto [method, request] = is_write ? workload_.write() : workload_.read();
    Exchange& exchange = call(endpoint, method, std::move(request), is_write);
    if (random_.one_in(50)) endpoint.port->cancel(exchange);
  } else if (action < 16) {
    renew(endpoint);
  } else if (action < 19) {
    use_watch(endpoint);
  } else if (random_.one_in(8)) {
    export_keyspace(endpoint);
  }
}

Exchange& EtcdClients::call(Endpoint& endpoint, Method method, std::string request, bool is_write) {
  Exchange& exchange = endpoint.port->open(method, request);
  world_.tell("s{} etcd: call {} is {}", endpoint.port->server().id().value, exchange.call.stream,
              etcd::info_of(method).name);
  history_.calls.push_back({method, std::move(request), is_write, &exchange, world_.scheduler.now(),
                            workload_.revision, compacted_});
  open_calls_.push_back({&history_.calls.back(), endpoint.port.get()});
  return exchange;
}

void EtcdClients::renew(Endpoint& endpoint) {
  if (endpoint.keep_alive == nullptr || endpoint.keep_alive->exchange->is_over) {
    history_.keep_alives.push_back({{}, &endpoint.port->open(Method::lease_keep_alive)});
    endpoint.keep_alive = &history_.keep_alives.back();
  }
  const int64_t lease = workload_.lease();
  world_.tell("s{} etcd: renews lease {}", endpoint.port->server().id().value, lease);
  endpoint.keep_alive->renewals.emplace_back(lease, world_.scheduler.now());
  endpoint.port->send(*endpoint.keep_alive->exchange, etcd::encode(etcd::LeaseKeepAliveRequest{lease}));
}

void EtcdClients::use_watch(Endpoint& endpoint) {
  EtcdPort& port = *endpoint.port;
  if (endpoint.watch == nullptr || endpoint.watch->exchange->is_over) {
    history_.watches.push_back({{}, &port.open(Method::watch)});
    endpoint.watch = &history_.watches.back();
  }
  auto& watchers = endpoint.watch->watchers;
  Exchange& exchange = *endpoint.watch->exchange;
  etcd::WatchRequest request{etcd::WatchProgressRequest{}};
  if (watchers.empty() || random_.one_in(3)) {
    request.request = watchers.emplace_back(workload_.watch());
  } else if (random_.one_in(6)) {
    request.request = etcd::WatchCancelRequest{static_cast<int64_t>(random_.below(watchers.size() + 1))};
  }
  world_.tell("s{} etcd: watch stream {} has {} watchers", port.server().id().value, exchange.call.stream,
              watchers.size());
  port.send(exchange, etcd::encode(request));
  if (exchange.is_stalled) {
    exchange.is_stalled = random_.one_in(2);
  } else if (random_.one_in(4) && !port.server().paused()) {
    port.stall(exchange);
  }
  if (random_.one_in(30)) port.cancel(exchange);
}

void EtcdClients::export_keyspace(Endpoint& endpoint) {
  history_.snapshots.push_back(&endpoint.port->open(Method::snapshot));
  const std::string request = etcd::encode(etcd::HashKvRequest{workload_.revision});
  for (const Endpoint& each : endpoints_) {
    if (each.port->is_up()) history_.hashes.push_back(&each.port->open(Method::hash_kv, request));
  }
}

// --- The history

void EtcdClients::note_commits() {
  const std::vector<Committed>& log = world_.rules->chronicle().log();
  for (; noted_commits_ < log.size(); ++noted_commits_) {
    const auto planned = history_.planned.find(log[noted_commits_].zxid);
    if (planned != history_.planned.end()) planned->second.committed = world_.scheduler.now();
  }
}

void EtcdClients::note_responses() {
  std::erase_if(open_calls_, [this](const OpenCall& open) {
    const Exchange& exchange = *open.call->exchange;
    if (!exchange.is_over) return false;
    const int64_t server = open.port->server().id().value;
    if (exchange.code != GrpcCode::ok) {
      world_.tell("s{} etcd: call {} fails with status {} {}", server, exchange.call.stream,
                  static_cast<int>(exchange.code), exchange.error);
      return true;
    }
    const int64_t revision = exchange.response<etcd::HeaderResponse>().header.revision;
    world_.tell("s{} etcd: call {} succeeds at revision {}", server, exchange.call.stream, revision);
    workload_.revision = std::max(workload_.revision, revision);
    if (open.call->method == Method::compact)
      compacted_ = std::max(compacted_, parsed<etcd::CompactionRequest>(open.call->request).revision);
    return true;
  });
}

// Such a write would be applied twice if it were submitted again.
void EtcdClients::note_lost_commits() {
  for (const etcd::testing::UnaryCall& call : history_.calls) {
    if (!call.exchange->failed_with(etcd::Error::timeout_leader_failure)) continue;
    for (const auto& [zxid, planned] : history_.planned) {
      if (planned.committed && planned.has_changes && planned.request.ends_with(call.request))
        world_.coverage.insert("etcd: a committed write is reported as lost");
    }
  }
}

// --- The liveness phase

void EtcdClients::finish(Instant deadline) {
  for (const Endpoint& endpoint : endpoints_) endpoint.port->slow_down(0);
  for (const auto& watch : history_.watches) watch.exchange->is_stalled = false;
  for (;;) {
    const Instant next = world_.scheduler.now().plus_ms(kFinishPollMs);
    // A batch on each server, in which its clients read what they had left unread.
    for (const Endpoint& endpoint : endpoints_)
      endpoint.port->server().input([](auto& /*replica*/, Now /*now*/) {});
    while (world_.scheduler.step(next)) {
    }
    const char* pending = pending_calls();
    if (pending == nullptr) pending = pending_servers();
    if (pending == nullptr && !has_java_leader()) pending = pending_cleanup();
    if (pending == nullptr) return;
    require_rule(next < deadline.plus_ms(kFinishMs), "liveness", pending);
  }
}

bool EtcdClients::has_java_leader() const {
  return std::ranges::any_of(world_.servers, [](const auto& server) {
    return server->java() != nullptr && server->up() && server->mind().leads;
  });
}

const char* EtcdClients::pending_calls() {
  // A physical compaction has no timeout, and a Java leader does not sweep.
  for (const OpenCall& open : open_calls_) {
    if (has_java_leader() && !open.call->exchange->is_over) open.port->cancel(*open.call->exchange);
  }
  note_responses();
  if (!open_calls_.empty()) return "a call does not end";
  if (!std::ranges::all_of(history_.snapshots, &Exchange::is_over)) return "a snapshot does not end";
  if (!std::ranges::all_of(history_.hashes, &Exchange::is_over)) return "a hash does not end";
  const auto is_answered = [](const etcd::testing::KeepAliveCall& call) {
    return call.exchange->is_over || call.exchange->messages.size() >= call.renewals.size();
  };
  return std::ranges::all_of(history_.keep_alives, is_answered) ? nullptr : "a renewal is not answered";
}

const char* EtcdClients::pending_servers() {
  for (const Endpoint& endpoint : endpoints_) {
    EtcdPort& port = *endpoint.port;
    if (!port.is_up()) continue;
    require_rule(port.store().problem().empty(), "rebuild", port.store().problem());
    if (port.server().paused() || !port.host().server().has_leader ||
        port.host().state().last_applied() < world_.rules->chronicle().last()) {
      return "a server does not catch up";
    }
    if (!port.store().is_ready()) return "a server does not load the keyspace";
    if (port.host().pending_bytes() > 0) return "a request to the leader does not end";
    if (port.is_busy()) return "long work does not end";
    if (port.service().stats().slow_watchers > 0) return "a watcher does not catch up";
  }
  return nullptr;
}

// A compaction at a put leaves one znode for each key. A call may time out, so each step can be repeated.
const char* EtcdClients::pending_cleanup() {
  // The observer of a follower accepts no etcd write.
  const auto running = std::ranges::find_if(endpoints_, [this](const Endpoint& each) {
    return each.port->is_up() &&
           (!world_.knobs.has_observer_masters || each.port->host().server().can_submit);
  });
  if (running == endpoints_.end()) return "no server leads";
  const etcd::Store& store = running->port->store();
  if (!store.leases().all().empty()) return "a lease does not expire";
  if (last_put_ == nullptr || last_put_->code != GrpcCode::ok ||
      last_put_->response<etcd::PutResponse>().header.revision != store.revision()) {
    last_put_ = &call(*running, Method::put, workload_.unique(etcd::encode(etcd::PutRequest{"last"})), true);
    return "no write succeeds";
  }
  if (store.header().compact_revision < store.revision()) {
    call(*running, Method::compact, workload_.unique(etcd::encode(etcd::CompactionRequest{store.revision()})),
         true);
    return "no compaction succeeds";
  }
  // A run has too few revisions for a second bucket.
  const znode::Tree& tree = running->port->host().state().tree();
  const int64_t nodes = tree.child_count(tree.find(store.paths().bucket(0)));
  return nodes == store.index().keys().live() ? nullptr : "the sweep leaves compacted versions";
}

void EtcdClients::judge() {
  note_commits();
  note_lost_commits();
  etcd::testing::Checker checker(history_);
  checker.check_calls();
  checker.check_watches();
  checker.check_exports();
  checker.check_leases(world_.knobs.drift_permille);
  for (const Endpoint& endpoint : endpoints_) {
    if (!endpoint.port->is_up()) continue;
    check_rebuild(*endpoint.port);
    const etcd::Store& store = endpoint.port->store();
    require_rule(store.revision() == checker.model().revision(), "replies", "the last revision differs");
    require_rule(std::cmp_equal(store.index().keys().live(), checker.model().live_keys()), "replies",
                 "the number of keys differs");
  }
}

}  // namespace paddock::sim
