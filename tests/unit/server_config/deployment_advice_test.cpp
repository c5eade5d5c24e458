#include "server/config/deployment_advice.h"

#include <catch2/catch.hpp>

using namespace paddock;
using namespace paddock::config;
using Kind = FileSystem::Kind;

namespace {

constexpr Machine kGood{{1, Kind::lasting}, {2, Kind::lasting}, 65536};

std::vector<std::string> advice_for(const std::string& servers, const Machine& machine = kGood) {
  const auto config = parse_config(
      "dataDir=/d\ndataLogDir=/l\nclientPort=1\ninitLimit=5\nsyncLimit=2\n" + servers, "zoo.cfg", {});
  if (!config) FAIL(config.fault().message);
  return deployment_advice(*config, machine);
}

std::string only_advice(const std::string& servers, const Machine& machine = kGood) {
  const auto advice = advice_for(servers, machine);
  return advice.size() == 1 ? advice[0] : std::to_string(advice.size()) + " pieces of advice";
}

constexpr const char* kThree = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n";

}  // namespace

TEST_CASE("nothing is said of three voters on three machines with disks of their own") {
  CHECK(advice_for(kThree).empty());
  CHECK(advice_for("").empty());
}

TEST_CASE("an even number of voters survives no more than one voter less") {
  CHECK(only_advice(std::string(kThree) + "server.4=d:1:2") ==
        "server: 4 voters survive the loss of 1, as 3 do: add one, or make one of them an observer");
  CHECK(advice_for(std::string(kThree) + "server.4=d:1:2:observer").empty());
  CHECK(only_advice("server.1=a:1:2\nserver.2=b:1:2") ==
        "server: 2 voters stop serving when either one is lost: add a third");
}

TEST_CASE("weighted groups are their operator's business") {
  CHECK(advice_for("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2\n"
                   "group.1=1:2:3\ngroup.2=4\n")
            .empty());
}

TEST_CASE("a machine that the majority of voters depends on is named") {
  CHECK(only_advice("server.1=a:1:2\nserver.2=a:3:4\nserver.3=c:1:2") ==
        "server: 2 of 3 voters are on a: the ensemble stops serving without this machine");
}

TEST_CASE("directories that do not last are named") {
  Machine machine = kGood;
  machine.data.kind = Kind::memory;
  CHECK(only_advice("", machine) == "dataDir: /d is in memory: its data is lost when the machine restarts");
  machine = kGood;
  machine.log.kind = Kind::container;
  CHECK(only_advice("", machine) ==
        "dataLogDir: /l is in the layer of a container and is lost with the container: put it on a "
        "persistent volume");
  machine.log.kind = Kind::network;
  CHECK(only_advice("", machine).starts_with("dataLogDir: /l is on another machine"));
}

TEST_CASE("a directory in /tmp is named, also on a disk") {
  for (const std::string directory : {"/tmp", "/tmp/zookeeper", "//tmp/./zookeeper/"}) {
    CHECK(only_advice("dataDir=" + directory).starts_with("dataDir: /"));
    CHECK_THAT(only_advice("dataLogDir=" + directory),
               Catch::Contains("is in /tmp, which most systems empty"));
  }
  for (const std::string directory : {"/tmpdata", "/srv/tmp/zookeeper", "/tmp/../srv"})
    CHECK(advice_for("dataDir=" + directory).empty());
}

TEST_CASE("one disk for log and checkpoints, and few descriptors, are named") {
  Machine machine = kGood;
  machine.log.device = machine.data.device;
  CHECK(only_advice("", machine).starts_with("dataLogDir: the log shares its disk with dataDir"));
  machine = kGood;
  machine.descriptors = 1024;
  CHECK(only_advice("", machine).starts_with("ulimit -n: 1024 file descriptors"));
  machine.descriptors = -1;
  CHECK(advice_for("", machine).empty());
}
