#include "server/config/dynamic_files.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "protocol/config/text_file.h"
#include "protocol/membership/membership_lines.h"
#include "server/config/config.h"
#include "tests/support/files/temporary_directory.h"

using namespace paddock;
using namespace paddock::config;

namespace {

zab::Membership three() {
  return zab::parse_membership(
             "server.1=127.0.0.1:2888:3888:participant;127.0.0.1:2181\n"
             "server.2=127.0.0.1:2889:3889:participant\n"
             "server.10=127.0.0.1:2890:3890:observer;2183\n"
             "version=100000003")
      .value();
}

// A directory of its own, with a zoo.cfg.
struct Files {
  tests::TemporaryDirectory directory;
  std::string zoo_cfg;

  explicit Files(const std::string& text) : zoo_cfg(directory.write("zoo.cfg", text)) {}

  std::string read(const std::string& name) const { return read_file(directory.at(name)).value(); }
  bool has(const std::string& name) const { return std::filesystem::exists(directory.at(name)); }
};

constexpr const char* kStatic =
    "# ours\ntickTime=2000\nclientPort=2181\nclientPortAddress=127.0.0.1\nclientPortListenBacklog=5\n"
    "server.1=127.0.0.1:2888:3888\nserver.2=\\\n  127.0.0.1:2889:3889\ngroup.1=1:2\nweight.1=1\n"
    "peerType=participant\ndynamicConfigFile=old\ndataDir=/data\n";

}  // namespace

TEST_CASE("zoo.cfg names the file that holds the members, and keeps everything else as it was written") {
  CHECK(pointing_to(kStatic, "/etc/zoo.cfg.dynamic.1", {.client = true}).value() ==
        "# ours\ntickTime=2000\nclientPortListenBacklog=5\ndataDir=/data\n"
        "dynamicConfigFile=/etc/zoo.cfg.dynamic.1\n");
  CHECK(pointing_to("clientPort=2181", "/x", {}).value() == "clientPort=2181\ndynamicConfigFile=/x\n");
}

TEST_CASE("zoo.cfg keeps the ends of its lines, and lines that others continue leave whole") {
  CHECK(pointing_to("dataDir=/data\r\nserver.1=\\\r\n  a:1:2\r\ntickTime=9", "/x", {}).value() ==
        "dataDir=/data\r\ntickTime=9\ndynamicConfigFile=/x\n");
  CHECK(pointing_to("server.1=a:1:2\rtickTime=9\r", "/x", {}).value() ==
        "tickTime=9\rdynamicConfigFile=/x\n");
}

TEST_CASE("a secure port that the member's line has leaves zoo.cfg, too") {
  const std::string text = "clientPort=1\nsecureClientPort=2\nsecureClientPortAddress=a\n";
  CHECK(pointing_to(text, "/x", {.secure_client = true}).value() == "clientPort=1\ndynamicConfigFile=/x\n");
}

TEST_CASE("a committed configuration is a file with its version in the name, and the proposed one is gone") {
  const Files files(kStatic);
  const DynamicFiles dynamic(files.zoo_cfg);
  REQUIRE(dynamic.back_up().ok());
  REQUIRE(dynamic.propose(three()).ok());
  CHECK(files.read("zoo.cfg.dynamic.next") ==
        "server.10=127.0.0.1:2890:3890:observer;0.0.0.0:2183\n"
        "server.1=127.0.0.1:2888:3888:participant;127.0.0.1:2181\n"
        "server.2=127.0.0.1:2889:3889:participant\n"
        "version=100000003");
  REQUIRE(dynamic.commit(three(), ServerId{1}).ok());
  CHECK(files.read("zoo.cfg.dynamic.100000003") ==
        "server.10=127.0.0.1:2890:3890:observer;0.0.0.0:2183\n"
        "server.1=127.0.0.1:2888:3888:participant;127.0.0.1:2181\n"
        "server.2=127.0.0.1:2889:3889:participant");
  CHECK(files.read("zoo.cfg.bak") == kStatic);
  CHECK_FALSE(files.has("zoo.cfg.dynamic.next"));
  SECTION("and is read at the next start") {
    const std::string text = files.read("zoo.cfg");
    CHECK(text.find("clientPort=") == std::string::npos);
    CHECK(text.find("dynamicConfigFile=" + files.zoo_cfg + ".dynamic.100000003\n") != std::string::npos);
  }
}

TEST_CASE("a private zoo.cfg stays private, and so does its copy") {
  using std::filesystem::perms;
  const Files files(kStatic);
  const perms only_owner = perms::owner_read | perms::owner_write;
  std::filesystem::permissions(files.zoo_cfg, only_owner);
  const DynamicFiles dynamic(files.zoo_cfg);
  REQUIRE(dynamic.back_up().ok());
  REQUIRE(dynamic.commit(three(), ServerId{1}).ok());
  CHECK(std::filesystem::status(files.zoo_cfg).permissions() == only_owner);
  CHECK(std::filesystem::status(files.zoo_cfg + ".bak").permissions() == only_owner);
}

TEST_CASE("a server without a client address in its line keeps its clientPort") {
  const Files files(kStatic);
  REQUIRE(DynamicFiles(files.zoo_cfg).commit(three(), ServerId{2}).ok());
  CHECK(files.read("zoo.cfg").find("clientPort=2181\n") != std::string::npos);
}

TEST_CASE("a secure port returns to zoo.cfg when the server's line no longer has it") {
  const Files files("secureClientPort=2281\n");
  const auto commit = [&](const std::string& members) {
    REQUIRE(DynamicFiles(files.zoo_cfg).commit(zab::parse_membership(members).value(), ServerId{1}).ok());
    return files.read("zoo.cfg");
  };
  CHECK(commit("server.1=a:1:2;;2281\nversion=1").find("secureClientPort") == std::string::npos);
  CHECK(commit("server.1=a:1:2\nversion=2").ends_with("\nsecureClientPort=2281\n"));
  CHECK(commit("server.1=a:1:2\nversion=3").starts_with("secureClientPort=2281\ndynamicConfigFile="));
  commit("server.1=a:1:2;;10.0.0.1:2282\nversion=4");
  CHECK(commit("server.2=b:1:2\nversion=5").ends_with("=2282\nsecureClientPortAddress=10.0.0.1\n"));
}

TEST_CASE("a file that cannot be written is named") {
  const Status written = DynamicFiles("/nowhere/zoo.cfg").propose(three());
  REQUIRE_FALSE(written.ok());
  CHECK(written.fault().message.find("/nowhere/zoo.cfg.dynamic.next") != std::string::npos);
}
