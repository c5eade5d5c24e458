// Rule "one machine per vote".
#include <catch2/catch.hpp>

#include "mesh_fixture.h"
#include "protocol/quorum/address_check.h"

namespace paddock::net {
namespace {

// Server 2, a member with a smaller or a larger id, and a second machine with that member's id.
struct TwoClaimants : Loop {
  static ElectionMeshOptions verifying() {
    ElectionMeshOptions options;
    options.verifies_addresses = true;
    return options;
  }
  explicit TwoClaimants(int64_t claimed)
      : id(claimed), member(*this, id, on_shared_port(verifying())), other(*this, id, verifying()) {
    set_peer(verifier, id, member);
    set_peer(member, 2, verifier);
    set_peer(other, 2, verifier);
  }
  static void set_peer(MeshServer& server, int64_t peer, const MeshServer& at, int64_t config_version = 0) {
    if (server.mesh) server.mesh->set_peers({{ServerId{peer}, at.address()}}, config_version);
  }
  void call(MeshServer& caller, int64_t round) const {
    if (caller.mesh) caller.mesh->send(ServerId{2}, vote(id, round));
  }
  bool was_heard(int64_t round) const { return std::ranges::count(verifier.heard, Heard{id, id, round}) > 0; }

  const int64_t id;
  MeshServer verifier{*this, 2, verifying()};
  MeshServer member;
  MeshServer other;
};

}  // namespace

TEST_CASE("A second machine with a member's id is refused, and the member stays connected") {
  TwoClaimants servers(GENERATE(1, 3));
  servers.call(servers.member, 1);
  servers.until([&] { return servers.was_heard(1); });
  servers.call(servers.other, 2);
  servers.until([&] { return !servers.other.refusals.empty(); });
  CHECK(servers.other.refusals.at(2) == text_of(servers.member.address().front()));
  CHECK_THAT(servers.verifier.remarks, Catch::Contains("another process answers there"));
  servers.call(servers.member, 3);
  servers.until([&] { return servers.was_heard(3); });
  CHECK_FALSE(servers.was_heard(2));
  CHECK(servers.member.refusals.empty());
}

TEST_CASE("The replacement of a stopped member is admitted once the configuration has its address") {
  TwoClaimants servers(GENERATE(1, 3));
  servers.member.stop();
  servers.call(servers.other, 1);
  servers.until([&] { return !servers.other.refusals.empty(); });
  CHECK(servers.verifier.heard.empty());
  TwoClaimants::set_peer(servers.verifier, servers.id, servers.other);
  servers.until([&] {
    servers.call(servers.other, 2);
    return servers.was_heard(2);
  });
}

TEST_CASE(
    "A leader invites an unverified caller only with the configured name, and if no other process answers") {
  TwoClaimants servers(GENERATE(1, 3));
  const bool has_name = GENERATE(true, false);
  const bool member_runs = GENERATE(true, false);
  ElectionMeshOptions options = TwoClaimants::verifying();
  options.listen_host = "127.0.0.2";
  const std::vector<PeerAddress> name{{"localhost", servers.member.address().front().port}};
  if (servers.verifier.mesh) servers.verifier.mesh->set_peers({{ServerId{servers.id}, name}});
  if (has_name) options.own = name;
  MeshServer moved(servers, servers.id, options);
  TwoClaimants::set_peer(moved, 2, servers.verifier);
  if (!member_runs) servers.member.stop();
  servers.call(moved, 1);
  servers.until([&] { return !moved.refusals.empty(); });
  CHECK(moved.is_invited == (has_name && !member_runs));
  CHECK(servers.verifier.heard.empty());
}

TEST_CASE("A caller with a later configuration is heard from an address that is not known yet") {
  TwoClaimants servers(3);
  TwoClaimants::set_peer(servers.other, 2, servers.verifier, 7);
  servers.call(servers.other, 1);
  servers.until([&] { return servers.was_heard(1); });
  CHECK(servers.other.refusals.empty());
}

TEST_CASE("A smaller id with a later configuration is called back at its new address, but has no vote") {
  TwoClaimants servers(1);
  servers.other.settle_port();
  servers.member.stop();
  TwoClaimants::set_peer(servers.other, 2, servers.verifier, 7);
  servers.call(servers.other, 1);
  servers.until([&] { return !servers.verifier.heard.empty(); });
  CHECK(servers.verifier.heard.front().from < 0);
  TwoClaimants::set_peer(servers.verifier, 1, servers.other, 7);
  servers.verifier.mesh->send(ServerId{1}, vote(2));
  servers.until([&] {
    servers.call(servers.other, 2);
    return servers.was_heard(2);
  });
}

TEST_CASE("A malformed claim is none, and a refusal is safe to print") {
  CHECK(quorum::claim_in("a:1|paddock/5/6/later") == quorum::MemberClaim{5, 6});
  for (const char* address : {"a:1", "a:1|b:2", "a:1|paddock/", "a:1|paddock/5", "a:1|paddock/x/6"})
    CHECK_FALSE(quorum::claim_in(address).has_value());
  CHECK(quorum::decode_refusal("PKNOa\nMode: leader") ==
        quorum::Refusal{.expected_address = "a?Mode:?leader"});
}

}  // namespace paddock::net
