// Rule "stale names".
#include <catch2/catch.hpp>

#include "mesh_fixture.h"
#include "protocol/quorum/directory_ids.h"
#include "protocol/quorum/locations.h"
#include "server/peer_identity/identity.h"

namespace paddock::net {
namespace {

constexpr uint64_t kOldDirectory = 11;
constexpr uint64_t kNewDirectory = 12;

// Server 2 knows server 1 as localhost, but that one listens on 127.0.0.2.
struct MovedMember : Loop {
  static ElectionMeshOptions listening_on(const std::string& address, int32_t port) {
    ElectionMeshOptions options;
    options.own = {{"localhost", port}};
    options.listen_host = address;
    options.directory = kOldDirectory;
    return options;
  }
  static ElectionMeshOptions following() {
    ElectionMeshOptions options;
    options.follows_moved_peers = true;
    return options;
  }
  MovedMember() {
    if (callee.mesh) callee.mesh->set_peers({{ServerId{1}, {{"localhost", port}}}});
    set_table(kOldDirectory);
  }
  void set_table(uint64_t directory, int64_t leader = 2) {
    callee.leads = leader == 2;
    if (!callee.mesh) return;
    const peer_identity::Role role{.serves = true, .leader = ServerId{leader}};
    const std::string table = quorum::encode_directory_ids({{ServerId{1}, directory}});
    callee.mesh->identity().take_packet(LinkId{1}, true, {quorum::kDirectoryIdsPacket, 0, table}, role);
    callee.mesh->identity().set_role(role);
    callee.mesh->carry_out_decisions();
  }
  void expect_no_call_back() {
    callee.events.clear();
    until([&] { return callee.events.starts_with("down 1;down 1;down 1;"); });
    CHECK(fallback().empty());
  }
  void call(MeshServer& caller, int64_t round, const std::string& cluster = "") const {
    quorum::Notification message = vote(1, round);
    message.extension = cluster;
    if (!caller.mesh) return;
    caller.mesh->set_peers({{ServerId{2}, callee.address()}});
    caller.mesh->send(ServerId{2}, message);
  }
  bool was_heard(int64_t round) const { return std::ranges::count(callee.heard, Heard{1, 1, round}) > 0; }
  std::string fallback() const { return callee.mesh ? callee.mesh->fallback_address(ServerId{1})() : ""; }

  MeshServer callee{*this, 2, following()};
  MeshServer name_holder{*this, 1, on_shared_port()};  // only reserves the port
  const int32_t port = name_holder.address().front().port;
  MeshServer member{*this, 1, listening_on("127.0.0.2", port)};
};

}  // namespace

TEST_CASE(
    "A member whose name fails is called back at its reported address, which is forgotten when it stops") {
  MovedMember servers;
  servers.name_holder.stop();
  servers.call(servers.member, 1);
  servers.until([&] { return servers.was_heard(1); });
  CHECK(servers.fallback() == "127.0.0.2");
  servers.member.stop();
  servers.until([&] { return servers.fallback().empty(); });
}

TEST_CASE("A caller's own address counts only on a leader of its cluster") {
  MovedMember servers;
  servers.name_holder.stop();
  servers.set_table(kOldDirectory, GENERATE(2, 3));
  servers.call(servers.member, 1, servers.callee.leads ? "another" : "");
  servers.expect_no_call_back();
  CHECK(servers.callee.heard.empty());
}

TEST_CASE("A leader grants no address to a directory other than the one that it has last synchronized") {
  MovedMember servers;
  servers.name_holder.stop();
  servers.set_table(GENERATE(uint64_t{0}, kNewDirectory));
  servers.call(servers.member, 1);
  servers.expect_no_call_back();
  CHECK(servers.callee.heard.empty());
}

TEST_CASE("Another directory revokes a grant and its connection, on the leader and on a follower") {
  MovedMember servers;
  servers.name_holder.stop();
  servers.call(servers.member, 1);
  servers.until([&] { return servers.was_heard(1); });
  servers.member.events.clear();
  servers.set_table(kNewDirectory, GENERATE(2, 3));
  servers.until([&] { return servers.member.events.find("down 2;") != std::string::npos; });
  servers.call(servers.member, 2);
  servers.expect_no_call_back();
  CHECK_FALSE(servers.was_heard(2));
}

TEST_CASE("A second machine with the id of a connected member does not take its place") {
  MovedMember servers;
  servers.name_holder.stop();
  servers.call(servers.member, 1);
  servers.until([&] { return servers.was_heard(1); });
  MeshServer clone(servers, 1, MovedMember::listening_on("127.0.0.3", servers.port));
  servers.callee.events.clear();
  servers.call(clone, 2);
  servers.until([&] { return !servers.callee.events.empty(); });
  servers.until([&] {
    servers.call(servers.member, 3);
    return servers.was_heard(3);
  });
  CHECK(servers.fallback() == "127.0.0.2");
  CHECK_FALSE(servers.was_heard(2));
}

TEST_CASE("Locations leave the rest of a notification unchanged, and never make it too large") {
  const std::vector<quorum::Location> locations{{ServerId{1}, 7, ""},
                                                {ServerId{2}, 8, "fd00::1", UINT64_MAX}};
  quorum::Notification message;
  message.extension = "summary";
  quorum::append_locations(message, locations);
  CHECK(quorum::take_locations(message) == locations);
  message.config.resize(quorum::kMaxElectionMessage - 55);
  quorum::append_locations(message, locations);
  CHECK(message.extension == "summary");
}

}  // namespace paddock::net
