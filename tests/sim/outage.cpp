#include "tests/sim/outage.h"

#include <algorithm>
#include <string>
#include <utility>

#include "tests/sim/rules.h"
#include "tests/sim/server.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

bool await_commit(World& world, Client& writer, const std::set<ServerId>& servers, Instant deadline) {
  constexpr int64_t kPollMs = 10;
  Zxid proposed;
  for (const auto& server : world.servers) proposed = std::max(proposed, server->disk().asked().last());
  const auto serves = [&](ServerId id) {
    return servers.contains(id) && world.server(id).up() && world.server(id).replica()->serving();
  };
  const auto has_committed = [&](ServerId id) {
    if (!serves(id)) return false;
    const Committed* last =
        world.rules->chronicle().at_or_below(world.server(id).replica()->state().last_applied());
    return last != nullptr && last->zxid > proposed;
  };
  while (std::ranges::none_of(servers, has_committed)) {
    if (world.scheduler.now() >= deadline) return false;
    const auto serving = std::ranges::find_if(servers, serves);
    if (serving != servers.end() && !(writer.server() && serves(*writer.server()))) writer.move_to(*serving);
    if (writer.is_idle()) writer.think();
    world.run_until(world.scheduler.now().plus_ms(kPollMs));
  }
  return true;
}

bool Outage::choose_quorum() {
  std::vector<Server*> order;
  quorum_.clear();
  for (const auto& server : world_.servers) {
    if (nemesis_.is_sound(*server)) quorum_.insert(server->id());
    order.push_back(server.get());
    std::swap(order.back(), order[random_.below(order.size())]);
  }
  if (!is_quorum()) return false;
  const auto leader = std::ranges::find(order, nemesis_.serving_leader());
  if (leader != order.end() && !random_.one_in(4)) std::swap(order.front(), *leader);
  for (Server* server : order) {
    quorum_.erase(server->id());
    if (is_quorum()) {
      others_.push_back(server);
    } else {
      quorum_.insert(server->id());
    }
  }
  return true;
}

bool Outage::is_quorum() const {
  return world_.is_quorum(quorum_);
}

// A change is pending for the quorum until one of its members knows that it is committed. They then need a
// quorum of the earlier configuration too.
bool Outage::has_missed_reconfiguration() const {
  const zab::Membership* newest = nullptr;
  for (const ServerId id : quorum_) {
    if (!world_.server(id).up()) return false;
    const zab::Membership& known = world_.server(id).replica()->engine().status().configs().committed();
    if (newest == nullptr || known.version > newest->version) newest = &known;
  }
  return newest->version < world_.rules->configs().last().version && !sim::is_quorum(*newest, quorum_);
}

void Outage::run() {
  std::string names;
  for (const ServerId id : quorum_) names += fmt::format(" s{}", id.value);
  world_.tell("outage: only{} are repaired", names);
  world_.coverage.insert("outage");
  for (const Server* server : others_) world_.net.sever_cuts_of(server->machine());
  nemesis_.stop(quorum_);
  // A member of the quorum may be down for maintenance while the others break.
  Server& absent = world_.server(random_.one_in(2) ? *quorum_.begin() : *quorum_.rbegin());
  if (random_.one_in(3)) absent.crash(false);
  for (Server* server : others_) {
    if (!server->up() && !random_.one_in(4)) server->start();
    break_links(*server);
  }
  const auto tick_ms = static_cast<uint64_t>(world_.knobs.tick_ms);
  for (Server* server : others_) {
    pass_ms(static_cast<int64_t>(random_.below(random_.one_in(2) ? 2 * tick_ms : 30)));
    break_server(*server);
  }
  pass_ms(static_cast<int64_t>(random_.below(tick_ms)));
  // The oracle's permission applies only while the other voter is silent.
  if (world_.knobs.has_oracle && quorum_.size() == 1) {
    Server& other = world_.server(ServerId{3 - quorum_.begin()->value});
    world_.tell("outage: s{} falls silent", other.id().value);
    world_.coverage.insert("oracle: an outage of the other voter");
    if (random_.one_in(2)) other.crash(random_.one_in(2));
    world_.net.sever(other.machine(), world_.server(*quorum_.begin()).machine());
  }
  if (!absent.up()) absent.start();
  require_commit();
  // The first commit may have come before any timeout noticed the faults.
  pass_ms(int64_t{world_.knobs.tick_ms} * (world_.knobs.sync_limit_ticks + 1));
  require_commit();

  world_.net.end_lasting_faults();
  for (Server* server : stuck_) {
    server->crash(random_.one_in(2));
    server->disk().stall(Instant{});
  }
}

void Outage::break_links(const Server& server) {
  const uint64_t kind = random_.below(6);
  if (kind < 2) return;
  if (kind == 2) {
    world_.tell("outage: the quorum port of s{} takes no new connection", server.id().value);
    world_.coverage.insert("outage: a blocked quorum port");
    return world_.net.block_quorum_port(server.machine());
  }
  const bool is_one_way = kind == 3;
  world_.coverage.insert(is_one_way ? "outage: a one-way partition" : "outage: a partial partition");
  const auto sever = [this](Machine from, Machine to) {
    world_.tell("outage: s{} -> s{} is cut", from, to);
    world_.net.sever(from, to);
  };
  const bool is_incoming = random_.one_in(2);
  for (const auto& peer : world_.servers) {
    if (peer.get() == &server || random_.one_in(is_one_way ? 4 : 2)) continue;
    if (!is_one_way || is_incoming) sever(peer->machine(), server.machine());
    if (!is_one_way || !is_incoming) sever(server.machine(), peer->machine());
  }
}

void Outage::break_server(Server& server) {
  const auto note = [&](const char* fault) {
    world_.tell("outage: {} on s{}", fault, server.id().value);
    world_.coverage.insert(fmt::format("outage: {}", fault));
  };
  switch (random_.below(9)) {
    case 0:
    case 1:
      note("a hung disk");
      stuck_.push_back(&server);
      return server.disk().stall(kForever);
    case 2:
      note("a frozen process");
      stuck_.push_back(&server);
      return server.pause(kForever);
    case 3:
      note("a planned stop");
      return server.terminate(Server::kStopTimeoutNs);
    case 4:
      note("a crash");
      server.crash(random_.one_in(2));
      if (random_.one_in(2)) server.start();
      return;
    case 5:
      if (world_.knobs.wipe == 0 || !nemesis_.may_damage(server)) return;
      note("a wiped disk");
      nemesis_.wipe(server);
      return server.start();
    default:
      return;
  }
}

int64_t progress_bound_ms(const Knobs& knobs, size_t broken) {
  const int64_t attempt_ms =
      int64_t{knobs.tick_ms} * (2 * knobs.init_limit_ticks + knobs.sync_limit_ticks) + 10'000;
  return static_cast<int64_t>(broken + 1) * attempt_ms;
}

int64_t Outage::bound_ms() const {
  return progress_bound_ms(world_.knobs, others_.size());
}

void Outage::require_commit() {
  const Instant repaired = std::max(world_.scheduler.now(), nemesis_.calm_at());
  const bool has_committed = await_commit(world_, writer_, quorum_, repaired.plus_ms(bound_ms()));
  // A reconfiguration that was still in flight may have made the broken servers necessary.
  if (!is_quorum() || has_missed_reconfiguration()) {
    world_.tell("outage: the repaired servers are no quorum any more");
    world_.coverage.insert("outage: not judged");
    return;
  }
  world_.coverage.insert("outage: judged");
  require(has_committed, "P1", "a healthy quorum has committed nothing for {} ms", bound_ms());
  world_.tell("outage: the quorum has committed");
  const int64_t quarters = 4 * (world_.scheduler.now().ms() - repaired.ms()) / bound_ms();
  if (quarters > 0) world_.coverage.insert(fmt::format("outage: over {} % of the bound", 25 * quarters));
}

void Outage::pass_ms(int64_t ms) {
  world_.run_until(world_.scheduler.now().plus_ms(ms));
}

}  // namespace paddock::sim
