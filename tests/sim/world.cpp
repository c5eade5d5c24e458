#include "tests/sim/world.h"

#include <algorithm>

#include "protocol/base/check.h"
#include "tests/sim/election_mesh.h"
#include "tests/sim/ensemble.h"
#include "tests/sim/rules.h"
#include "tests/sim/server.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

World::World(const Knobs& drawn, Trace& told, Random random)
    : knobs(drawn),
      membership(membership_of(knobs)),
      trace(told),
      coverage(knobs.coverage()),
      net(scheduler, knobs, random) {}
World::~World() = default;

void World::run_until(Instant end) {
  constexpr int kMaxSimultaneousEvents = 100'000;
  int simultaneous = 0;
  for (Instant before = scheduler.now(); scheduler.step(end); before = scheduler.now()) {
    simultaneous = scheduler.now() == before ? simultaneous + 1 : 0;
    require(simultaneous < kMaxSimultaneousEvents, "Z13", "time stands still at {} ms", before.ms());
  }
}

bool World::is_quorum(const std::set<ServerId>& servers) const {
  if (const auto allowed = oracle.allowed(); allowed && servers.contains(*allowed)) return true;
  return std::all_of(this->servers.begin(), this->servers.end(), [&](const auto& server) {
    return sim::is_quorum(rules->configs().behind_last(server->disk().asked()), servers);
  });
}

bool World::is_voter(ServerId id) const {
  const zab::Membership& last = rules->configs().last();
  return last.members.empty() || last.is_voter(id);
}

Server& World::server(ServerId id) {
  const auto found = std::ranges::find(servers, id, [](const auto& each) { return each->id(); });
  PADDOCK_CHECK(found != servers.end(), "there is no server {}", id.value);
  return **found;
}

}  // namespace paddock::sim
