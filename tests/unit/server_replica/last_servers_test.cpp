// Who served what a start finds, where the store does not say it.
#include <catch2/catch.hpp>

#include "server/replica/state_machine.h"

namespace paddock::replica {
namespace {

std::optional<zab::Membership> last_servers(const std::string& config, const store::Recovered& recovered) {
  znode::State state{znode::Options{}};
  if (!config.empty()) state.set_config_node(config, 0, WallTime{1});
  return engine_options({}, state, recovered).previous_voters;
}

}  // namespace

TEST_CASE("the servers of a state are those that its configuration names") {
  store::Recovered recovered;
  recovered.epochs = {1, 1};
  const auto servers = last_servers("server.1=a:1:2\nserver.2=b:1:2:observer\nversion=0", recovered);
  REQUIRE(servers);
  CHECK(servers->is_voter(ServerId{1}));
  CHECK(servers->members.size() == 1);
}

TEST_CASE("a server that has stopped before its first epoch has no previous voters") {
  const auto servers = last_servers("server.1=a:1:2\nserver.2=b:1:2\nversion=0", {});
  REQUIRE(servers);
  CHECK(servers->members.empty());
}

TEST_CASE(
    "a state without a configuration is that of a lone server, if ZooKeeper's older ensembles cannot have "
    "left it") {
  store::Recovered recovered;
  recovered.last_logged = Zxid::of(3, 1);
  REQUIRE(last_servers("", recovered));
  CHECK(last_servers("", recovered)->members.empty());
  recovered.from_zookeeper = true;
  CHECK_FALSE(last_servers("", recovered));
  recovered.last_logged = Zxid::of(0, 5);
  CHECK(last_servers("", recovered));
}

TEST_CASE("the log of an interrupted first synchronization is not taken for standalone data") {
  store::Recovered recovered;
  recovered.epochs = {2, 0};
  recovered.last_logged = Zxid::of(2, 4);
  CHECK_FALSE(last_servers("", recovered));
}

}  // namespace paddock::replica
