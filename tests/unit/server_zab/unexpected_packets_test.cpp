// A follower that gets a packet which no correct leader sends. It must leave that leader, and act on no part
// of the packet.
#include <catch2/catch.hpp>

#include "lone_engine.h"
#include "protocol/jute/codec.h"
#include "protocol/quorum/records.h"

namespace paddock::zab::test {
namespace {

// Makes server 1 of three a serving follower of server 3. Returns its link to the leader.
LinkId follow_paddock_leader(LoneEngine& follower) {
  follower.log({o(1), o(2)}, o(2));
  follower.start();
  follower.elect(3);
  const LinkId link = follower.dialled().value_or(ConnectToLeader{}).link;
  follower.up(link);
  follower.say(link, quorum::PacketType::leader_info, e(0), leader_info_data(quorum::kProtocolPaddock));
  follower.persist();
  follower.say(link, quorum::PacketType::diff, o(2));
  follower.say(link, quorum::PacketType::new_leader, e(0));
  follower.persist();
  follower.say(link, quorum::PacketType::up_to_date, Zxid{-1});
  REQUIRE_THAT(follower.told(), Catch::Contains("serving"));
  return link;
}

TEST_CASE("a follower elects a leader after a leadership transfer that is malformed or precedes a commit") {
  LoneEngine follower(1, 3);
  const LinkId link = follow_paddock_leader(follower);
  std::string transfer = jute::encoded(quorum::HandOver{.next_leader = 2});
  SECTION("malformed") {
    transfer.pop_back();
  }
  SECTION("with an uncommitted proposal") {
    follower.say(link, quorum::PacketType::proposal, e(1), "x");
    follower.persist();
  }
  const size_t dials = follower.dials();
  follower.say(link, quorum::PacketType::hand_over, Zxid{}, quorum::Buffer(std::string_view(transfer)));
  CHECK(follower.closed(link));
  CHECK(follower.dials() == dials);
  CHECK(follower->status().role() == Role::looking);
  CHECK_THAT(follower->status().election_reason(), Catch::Contains("malformed or precedes a commit"));
  CHECK_THAT(follower.told(), !Catch::Contains("c3.1"));
}

}  // namespace
}  // namespace paddock::zab::test
