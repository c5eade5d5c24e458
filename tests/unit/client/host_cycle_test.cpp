#include "client/connection/host_cycle.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <set>

namespace paddock::client {
namespace {

const std::vector<HostPort> kThree = {{"a", 1}, {"b", 2}, {"c", 3}};

// What becomes of many clients, one a seed, that are spread over the servers of one list and told another.
struct Spread {
  Spread(const std::vector<HostPort>& from, const std::vector<HostPort>& to) {
    for (uint64_t seed = 0; seed < kClients; ++seed) {
      HostCycle cycle(from, seed);
      const HostPort before = cycle.next().host;
      const bool leaves = cycle.replace(to, before);
      const HostPort after = leaves ? cycle.next().host : before;
      clients_of[after.host] += 1.0 / kClients;
      if (leaves) moved += 1.0 / kClients;
    }
  }
  bool is_even(size_t servers) const {
    return clients_of.size() == servers &&
           std::all_of(clients_of.begin(), clients_of.end(), [&](const auto& at) {
             return at.second == Approx(1.0 / static_cast<double>(servers)).margin(0.02);
           });
  }

  static constexpr int kClients = 4000;
  std::map<std::string, double> clients_of;
  double moved = 0;
};

}  // namespace

TEST_CASE("a cycle tries every server once, without a pause; the next cycles wait longer and longer") {
  HostCycle cycle(kThree, 7);
  int64_t most_ms = 100;
  for (int round = 0; round < 8; ++round) {
    std::set<std::string> hosts;
    for (int i = 0; i < 3; ++i) {
      const auto turn = cycle.next();
      hosts.insert(turn.host.host);
      INFO(round << "." << i);
      if (round == 0 || i > 0) {
        CHECK(turn.pause_ms == 0);
      } else {
        CHECK(turn.pause_ms >= most_ms / 2);
        CHECK(turn.pause_ms < most_ms);
        most_ms = std::min<int64_t>(most_ms * 2, 1000);
      }
    }
    CHECK(hosts.size() == 3);
  }
}

TEST_CASE("after a session the next server is tried at once") {
  HostCycle cycle(kThree, 7);
  for (int i = 0; i < 10; ++i) cycle.next();
  cycle.succeeded();
  for (int i = 0; i < 3; ++i) CHECK(cycle.next().pause_ms == 0);
  CHECK(cycle.next().pause_ms < 100);
}

TEST_CASE("who is preferred is next, at once") {
  HostCycle cycle(kThree, 7);
  for (int i = 0; i < 10; ++i) cycle.next();
  for (const HostPort& host : kThree) {
    cycle.prefer(host);
    const auto turn = cycle.next();
    CHECK(turn.host == host);
    CHECK(turn.pause_ms == 0);
  }
}

TEST_CASE("different seeds spread clients over the servers") {
  std::set<std::string> first;
  for (uint64_t seed = 0; seed < 50; ++seed) first.insert(HostCycle(kThree, seed).next().host.host);
  CHECK(first.size() == 3);
}

TEST_CASE(
    "after a change of the list each server has its share of the clients, and no more of them move than that "
    "takes") {
  const HostPort a{"a", 1}, b{"b", 2}, c{"c", 3}, d{"d", 4}, e{"e", 5};
  const auto [from, to, moved] = GENERATE_COPY(table<std::vector<HostPort>, std::vector<HostPort>, double>({
      {{a, b, c}, {c, a, b}, 0},           // the same, in another order
      {{a, b, c}, {a, b, c, d}, 1 / 4.0},  // one more
      {{a, b}, {a, c, d, e}, 3 / 4.0},     // more, and one has gone
      {{a, b, c}, {a, b}, 1 / 3.0},        // one less
      {{a, b, c, d, e}, {a, b, c}, 2 / 5.0},
      {{a, b, c, d}, {a, b, e}, 2 / 4.0},  // fewer, one of them new
      {{a, b, c}, {a, b, d}, 1 / 3.0},     // another in the place of one
      {{a, b}, {c, d}, 1},                 // all others
  }));
  const Spread spread(from, to);
  CHECK(spread.is_even(to.size()));
  CHECK(spread.moved == Approx(moved).margin(0.03));
}

TEST_CASE("a list that is replaced before the last one was followed does no harm") {
  HostCycle cycle(kThree, 7);
  CHECK(cycle.replace({{"d", 4}, {"e", 5}}, {"a", 1}));
  CHECK(cycle.replace({{"d", 4}}, {"a", 1}));
  CHECK(cycle.next().host == HostPort{"d", 4});
}

}  // namespace paddock::client
