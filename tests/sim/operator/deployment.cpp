#include "tests/sim/operator/deployment.h"

#include <algorithm>
#include <utility>

#include "tests/sim/election_mesh.h"
#include "tests/sim/ensemble.h"

namespace paddock::sim {
namespace {

Knobs draw_operator_knobs(Random& random, Deployment::Logs logs) {
  const auto up_to = [&](uint64_t most) { return 1 + static_cast<int64_t>(random.below(most)); };
  Knobs knobs;
  knobs.real_log = false;
  knobs.wire = {100 + up_to(2000), 30'000, 20};
  knobs.sync = {100 + up_to(4000), 50'000, 20};
  knobs.history_count = random.one_in(2) ? random.below(4) : 500;
  knobs.kept_log = random.one_in(2) ? 5 : 1000;
  if (logs == Deployment::Logs::kept) knobs.kept_log = 1'000'000;
  knobs.snapshot_piece_bytes = 4096;
  knobs.think_ms = 100 + up_to(300);
  knobs.session_timeout_ms = 4000;
  return knobs;
}

}  // namespace

Deployment::Deployment(Trace& trace, Random seeded, bool serves_etcd, bool changes_members, Logs logs)
    : random(seeded.next()),
      world(draw_operator_knobs(random, logs), trace, seeded),
      has_etcd(serves_etcd),
      has_member_api(changes_members) {
  world.coverage.clear();
  world.has_lost_writes = true;
  world.mesh = std::make_unique<ElectionMesh>(world);
  clients_.push_back(std::make_unique<ZnodeClient>(world, znodes, kFirstClient));
  if (has_etcd) clients_.push_back(std::make_unique<KeyClient>(world, keys));
  if (has_etcd && random.one_in(2)) {
    clients_.push_back(std::make_unique<KeyClient>(world, keys));
  } else {
    clients_.push_back(std::make_unique<ZnodeClient>(world, znodes, kFirstClient + 1));
  }
  for (const auto& client : clients_) schedule(*client);
}

void Deployment::add_server(int64_t id) {
  world.servers.push_back(std::make_unique<Server>(world, ServerId{id}, Random(random.next())));
  etcd::ServiceOptions options;
  options.enabled = has_etcd;
  options.member_changes = has_member_api;
  options.secure_random = [this](size_t size) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.next());
    return bytes;
  };
  options.client_url = fmt::format("http://server{}:2379", id);
  ports_[id] = std::make_unique<EtcdPort>(world, *world.servers.back(), options, plans_,
                                          Random(random.next()), [this, id] { stop_if_removed(id); });
}

EtcdPort& Deployment::port(int64_t id) {
  while (!ports_.contains(id) && std::ssize(ports_) < id) add_server(std::ssize(ports_) + 1);
  return *ports_.at(id);
}

Deployment::Ids Deployment::shuffled(Ids ids) {
  for (size_t i = ids.size(); i > 1; --i) std::swap(ids[i - 1], ids[random.below(i)]);
  return ids;
}

Deployment::Ids Deployment::members_except(int64_t id) const {
  Ids others = members;
  std::erase(others, id);
  return others;
}

int64_t Deployment::leader() {
  for (const int64_t id : members) {
    if (server(id).up() && engine(id).status().role() == zab::Role::leading) return id;
  }
  return any(members);
}

void Deployment::note(const char* action) {
  world.tell("the operator {}", action);
  world.coverage.insert(action);
}

// --- Servers

void Deployment::configure(const Ids& ids) {
  members = ids;
  zab::Membership membership;
  for (const int64_t id : ids) membership.members[ServerId{id}] = member_of(ServerId{id});
  for (const int64_t id : ids) {
    server(id).files().replace(membership);
    setups[id].is_standalone = ids.size() == 1 && !has_member_api;
    setups[id].has_member_api = has_member_api;
  }
}

void Deployment::start(int64_t id) {
  if (server(id).up() || setups[id].is_removed) return;
  server(id).set_up(setups[id]);
  server(id).start();
}

void Deployment::stop(int64_t id) {
  server(id).crash(random.one_in(2));
}

void Deployment::stop_if_removed(int64_t id) {
  if (!has_member_api || !port(id).service().is_removed() || std::exchange(setups[id].is_removed, true))
    return;
  world.tell("s{} notices its removal", id);
  world.scheduler.after_ns(0, [this, id] { stop(id); });
}

void Deployment::stop_all() {
  for (const int64_t id : shuffled(members)) {
    stop(id);
    if (random.one_in(2)) wait(300);
  }
}

void Deployment::mount(int64_t id, Directory directory) {
  stop(id);
  world.tell("s{} gets a directory up to {}", id, text(directory.image.last()));
  setups[id].may_bootstrap = false;
  history.mount(server(id), std::move(directory));
}

// --- Clients

void Deployment::set_load(Load load) {
  load_ = load;
  if (load != Load::none) return;
  for (const auto& client : clients_) client->leave();
}

ItemClient::Action Deployment::draw_action() {
  if (load_ == Load::all && !random.one_in(3)) return ItemClient::Action::write;
  return random.one_in(2) ? ItemClient::Action::local_read : ItemClient::Action::linearizable_read;
}

void Deployment::prompt(ItemClient& client, ItemClient::Action action) {
  if (load_ != Load::none) client.act(port(any(members)), action);
}

void Deployment::prompt_clients() {
  for (const auto& client : clients_) prompt(*client, draw_action());
}

void Deployment::schedule(ItemClient& client) {
  const uint64_t pause_ns = random.below(static_cast<uint64_t>(world.knobs.think_ms) * 2'000'000);
  world.scheduler.after_ns(static_cast<int64_t>(pause_ns), [this, &client] {
    if (random.one_in(30)) client.leave();
    prompt(client, draw_action());
    schedule(client);
  });
}

ItemClient& Deployment::add_foreign_client() {
  return foreign_clients_.emplace_back(world, foreign_views_.emplace_back("zxid"), kFirstClient + 2);
}

// --- Time

bool Deployment::run_until(const Condition& reached, int64_t limit_ms) {
  constexpr uint64_t kMaxEvents = 2'000'000;
  const Instant end = world.scheduler.now().plus_ms(limit_ms);
  for (uint64_t events = 0; !reached(); ++events) {
    require(events < kMaxEvents, "H4", "the servers are in a busy loop");
    if (!world.scheduler.step(end)) return false;
  }
  return true;
}

void Deployment::await(const Condition& reached, const char* failure) {
  require(run_until(reached, kLimitMs), "H4", "after {} ms, {}", kLimitMs, failure);
}

void Deployment::wait(int64_t most_ms) {
  run_until([] { return false; }, static_cast<int64_t>(random.below(static_cast<uint64_t>(most_ms))));
}

void Deployment::wait_events(uint64_t most) {
  for (uint64_t left = random.below(most); left > 0; --left) world.scheduler.step(kForever);
}

// --- Faults

void Deployment::cut(int64_t a, int64_t b, bool resets) {
  if (a == b) return;
  world.tell("s{} and s{} are partitioned", a, b);
  const std::set<Machine> ends{server(a).machine(), server(b).machine()};
  world.net.cut(*ends.begin(), *ends.rbegin());
  world.net.cut(*ends.rbegin(), *ends.begin());
  if (!resets) return;
  for (const auto& connection : world.net.open_connections()) {
    if (ends == std::set{connection->machine(Side::first), connection->machine(Side::second)})
      connection->reset();
  }
}

void Deployment::isolate(int64_t id) {
  const bool resets = random.one_in(2);
  for (const int64_t other : members) cut(id, other, resets);
}

void Deployment::strike(int64_t target) {
  const int64_t victim = any({target, leader(), any(members)});
  if (random.one_in(6)) {
    for (const int64_t id : members) stop(id);
  } else if (random.one_in(3)) {
    isolate(victim);
  } else {
    stop(victim);
  }
}

void Deployment::repair() {
  world.tell("the network heals");
  world.net.heal_all();
  for (const int64_t id : shuffled(members)) {
    if (server(id).up()) continue;
    start(id);
    if (random.one_in(3)) wait(1500);
  }
}

void Deployment::trouble() {
  for (uint64_t faults = random.below(6); faults > 0; --faults) {
    random.one_in(3) ? wait_events(60) : wait(600);
    const int64_t id = any(members);
    if (random.one_in(3)) {
      const int64_t other = any(members);
      cut(id, other, random.one_in(2));
    } else if (server(id).up()) {
      stop(id);
    } else {
      start(id);
    }
  }
  wait(300);
  repair();
}

// --- Recovery

void Deployment::converge(const Ids& ids) {
  const auto is_level = [&](int64_t id) {
    Server& each = server(id);
    if (!each.up() || !each.replica()->serving() || !each.disk().in_flight().empty()) return false;
    const Zxid applied = each.replica()->state().last_applied();
    return applied >= disk(id).last() && disk(id).epochs.current == applied.epoch() &&
           applied == server(ids.front()).replica()->state().last_applied();
  };
  await([&] { return std::ranges::all_of(ids, is_level); }, "the servers do not all serve the same state");
}

bool Deployment::commits_within(int64_t limit_ms) {
  const auto writes = [this] {
    size_t sum = 0;
    for (const auto& client : clients_) sum += client->writes();
    return sum;
  };
  // The response to each client's previous write may still be on its way.
  const size_t earlier = writes() + clients_.size();
  return run_until([&] { return writes() > earlier; }, limit_ms);
}

void Deployment::await_clients() {
  const Instant end = world.scheduler.now().plus_ms(kLimitMs);
  for (const auto& client : clients_) {
    const size_t reads = client->linearizable_reads(), writes = client->writes();
    while (client->linearizable_reads() == reads || client->writes() == writes) {
      require(world.scheduler.now() < end, "H4", "after {} ms, a client is not served", kLimitMs);
      prompt(*client, client->linearizable_reads() == reads ? ItemClient::Action::linearizable_read
                                                            : ItemClient::Action::write);
      wait(50);
    }
  }
}

void Deployment::settle() {
  trouble();
  converge(members);
  if (load_ == Load::all) await_clients();
  wait(500);
  converge(members);
}

RunResult Deployment::report(std::optional<Violation> violation, std::FILE* tail,
                             std::string description) const {
  if (violation && tail != nullptr) world.trace.print_tail(tail);
  RunResult result;
  result.violation = std::move(violation);
  result.knobs = std::move(description);
  result.hash = world.trace.hash();
  result.virtual_ms = world.scheduler.now().ms();
  result.events = world.scheduler.events();
  result.writes = result.committed = history.transactions();
  result.coverage = world.coverage;
  return result;
}

}  // namespace paddock::sim
