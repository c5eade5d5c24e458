#include "server/config/java_env.h"

#include <catch2/catch.hpp>

#include "server/config/config.h"
#include "tests/support/files/temporary_directory.h"

using namespace paddock;
using namespace paddock::config;

namespace {

std::string home(const std::string& name) {
  return name == "HOME" ? "/root" : "";
}

struct Flags {
  std::string flags;
  std::vector<std::string> remarks;
};

Flags flags_after(std::string_view script, const std::string& before = "") {
  ShellVariables variables(home);
  variables.set("JVMFLAGS", before);
  Flags read;
  read_java_env(script, "java.env", variables, read.remarks);
  read.flags = variables.get("JVMFLAGS");
  return read;
}

}  // namespace

TEST_CASE("flags are assigned as a shell would assign them") {
  CHECK(flags_after("#!/bin/sh\nexport JVMFLAGS=\"-Xmx4G -Da=1 $JVMFLAGS\" # ours\n", "-Db=2").flags ==
        "-Xmx4G -Da=1 -Db=2");
  CHECK(flags_after("X=5; JVMFLAGS='-Da=$X'\nJVMFLAGS+=\" -Db=${X}\"").flags == "-Da=$X -Db=5");
  CHECK(flags_after("JVMFLAGS=\"-Da=1 \\\n-Db=${HOME}/x -Dc=${NONE:-7}\"").flags ==
        "-Da=1 -Db=/root/x -Dc=7");
  CHECK(flags_after("JVMFLAGS=-Da=1\r\n").flags == "-Da=1");
  CHECK(flags_after("", "-Da=1").flags == "-Da=1");
}

TEST_CASE("what only a shell could tell is left out and remarked, if it matters") {
  const Flags told = flags_after("JVMFLAGS=\"-Xmx$(free -m | awk '{print $2}')m -Da=`id` -Db=1\"");
  CHECK(split_options(told.flags) == std::vector<std::string>{"-Db=1"});
  REQUIRE(told.remarks.size() == 1);
  CHECK(told.remarks[0].find("java.env:1: -Da: ignored") == 0);

  const Flags conditional =
      flags_after("if [ -n \"$DEBUG\" ]; then\n  JVMFLAGS=-Da=1\nfi\n[ -e x ] && JVMFLAGS=-Da=2\n");
  CHECK(conditional.flags.empty());
  REQUIRE(conditional.remarks.size() == 2);
  CHECK(conditional.remarks[0].find("java.env:2: JVMFLAGS: ignored") == 0);
}

TEST_CASE("JVMFLAGS and java.env beside zoo.cfg count as for zkServer.sh") {
  const tests::TemporaryDirectory folder;
  const std::string zoo_cfg = folder.write("zoo.cfg", "dataDir=/d\nclientPort=1\n");
  const auto property = [&](const std::string& name) {
    const auto config = load_config({{zoo_cfg}, "-Dzookeeper.maxCnxns=1", "-Dzookeeper.maxCnxns=2"});
    return config ? config->property(name).value_or("none") : config.fault().message;
  };
  CHECK(property("maxCnxns") == "2");
  folder.write("java.env", "JVMFLAGS=\"$JVMFLAGS -Dzookeeper.maxCnxns=3 -Djute.maxbuffer=9\"\n");
  CHECK(property("maxCnxns") == "3");
  CHECK(property("jute.maxbuffer") == "9");
}
