// The situations that tests/peer_sim does not produce: other releases, other clusters and late answers.
#include "server/peer_identity/identity.h"

#include <fmt/format.h>

#include <catch2/catch.hpp>
#include <string>
#include <variant>

#include "protocol/quorum/address_check.h"
#include "protocol/quorum/locations.h"

namespace paddock::peer_identity {
namespace {

constexpr ServerId kMember{3};
constexpr int64_t kConnected = 30;
constexpr int64_t kCalling = 31;

// Server 2, to which one process of server 3 is connected.
struct ConnectedServer : LocalServer {
  explicit ConnectedServer(bool follows_moved_peers = false)
      : identity({.self = ServerId{2}, .instance = 20, .follows_moved_peers = follows_moved_peers}, *this) {
    identity.set_own_addresses({{"zk2", 3888}});
    identity.set_members({{ServerId{1}, {{"zk1", 3888}}}, {kMember, {{"zk3", 3888}}}}, 0);
    connect(kConnected);
  }

  bool has_data() const override { return true; }
  bool leads_without(ServerId /*member*/) const override { return false; }
  bool is_of_this_cluster(const quorum::Notification& message) const override {
    return message.extension == "ours";
  }
  bool is_of_another_cluster(const quorum::Notification& message) const override {
    return message.extension == "theirs";
  }
  bool resolves_to(const std::string& /*host*/, const std::string& /*address*/) const override {
    return false;
  }

  static quorum::Notification vote_of(std::optional<int64_t> instance, const std::string& cluster = "ours") {
    quorum::Notification message;
    message.extension = cluster;
    if (instance) quorum::append_locations(message, {{kMember, *instance, "", 7}});
    return message;
  }
  void connect(int64_t instance, const std::string& cluster = "ours") {
    quorum::Notification message = vote_of(instance, cluster);
    identity.note_connected(kMember);
    CHECK(identity.take_notification(kMember, message, "10.0.0.4", now));
  }
  // These return the decisions that follow.
  std::string call() {
    identity.take_caller({CallId{++calls}, {kMember, "zk3:3888"}, "10.0.0.3:40000", "10.0.0.3"}, now);
    return decisions();
  }
  std::string call_with(const quorum::Notification& message) {
    CHECK(call() == "read;");
    identity.take_first_message(CallId{calls}, quorum::encode_notification(message).substr(sizeof(int32_t)),
                                now);
    return decisions();
  }
  std::string answer(const Result<int64_t>& found) {
    identity.take_probe_result(last_probe, found, now);
    return decisions();
  }
  std::string wait_ms(int64_t ms) {
    identity.tick(now = now.plus_ms(ms));
    return decisions();
  }
  std::string decisions() {
    std::string text;
    while (const auto decision = identity.take_decision()) {
      if (std::holds_alternative<Admit>(*decision)) text += "admit;";
      if (std::holds_alternative<ReadFirstMessage>(*decision)) text += "read;";
      if (std::holds_alternative<CancelProbe>(*decision)) text += "cancel;";
      if (std::holds_alternative<Reconnect>(*decision)) text += "reconnect;";
      if (const auto* dismiss = std::get_if<Dismiss>(&*decision))
        text += dismiss->frames.empty() ? "drop;" : "refuse;";
      if (const auto* probe = std::get_if<StartProbe>(&*decision)) {
        text += fmt::format("probe{};", probe->pinned.empty() ? "" : " " + probe->pinned);
        last_probe = probe->probe;
      }
    }
    return text;
  }

  PeerIdentity identity;
  Instant now;
  uint64_t calls = 0;
  ProbeId last_probe;
};

}  // namespace

TEST_CASE("A caller without a connected rival of this cluster is admitted at once") {
  ConnectedServer server;
  GENERATE(true, false) ? server.identity.note_disconnected(kMember) : server.connect(kConnected, "theirs");
  CHECK(server.call() == "admit;");
}

TEST_CASE("The same process, an unidentified one and one of another cluster are admitted without a probe") {
  ConnectedServer server;
  CHECK(server.call_with(ConnectedServer::vote_of(kConnected)) == "admit;");
  CHECK(server.call_with(ConnectedServer::vote_of(std::nullopt)) == "admit;");
  CHECK(server.call_with(ConnectedServer::vote_of(kCalling, "theirs")) == "admit;");
  CHECK(server.call() == "read;");
  server.identity.take_first_message(CallId{server.calls}, "", server.now);
  CHECK(server.decisions() == "admit;");
  CHECK(server.call() == "read;");
  CHECK(server.wait_ms(Rivals::kHoldMs) == "admit;");
  CHECK_FALSE(server.identity.wake_at());
}

TEST_CASE("A caller is refused and reported only if its rival answers, even an empty one") {
  ConnectedServer server;
  server.connect(kConnected, GENERATE("ours", ""));
  for (const Result<int64_t>& found : {Result<int64_t>(kCalling), Result<int64_t>(make_fault("refused"))}) {
    CHECK(server.call_with(ConnectedServer::vote_of(kCalling)) == "probe;");
    CHECK(server.answer(found) == "admit;");
  }
  CHECK(server.identity.duplicate_ids(server.now).empty());
  CHECK(server.call_with(ConnectedServer::vote_of(kCalling)) == "probe;");
  CHECK(server.answer(kConnected) == "refuse;");
  const std::vector<DuplicateId> duplicates = server.identity.duplicate_ids(server.now);
  REQUIRE(duplicates.size() == 1);
  CHECK(duplicates.front().configured == "zk3:3888");
  CHECK(duplicates.front().refused == "10.0.0.3");
  CHECK(server.identity.duplicate_ids(server.now.plus_ms(Rivals::kReportMs)).empty());
}

TEST_CASE("A late answer of the rival ends the caller's connection only if a second probe confirms it") {
  ConnectedServer server;
  CHECK(server.call_with(ConnectedServer::vote_of(kCalling)) == "probe;");
  CHECK(server.wait_ms(Rivals::kHoldMs) == "admit;");
  server.connect(kCalling);
  CHECK(server.answer(kConnected) == "probe;");
  SECTION("the name has moved to the caller") {
    CHECK(server.answer(kCalling).empty());
  }
  SECTION("the rival is only slow") {
    CHECK(server.answer(kConnected) == "reconnect;");
    server.connect(kConnected);
    CHECK(server.call_with(ConnectedServer::vote_of(kCalling)) == "probe;");
    CHECK(server.wait_ms(4 * Rivals::kHoldMs).empty());
    CHECK(server.answer(kConnected) == "refuse;");
  }
}

TEST_CASE("Few callers wait under one id, and none outlasts the member's address") {
  ConnectedServer server;
  for (int64_t each = 0; each < 4; ++each)
    CHECK(server.call_with(ConnectedServer::vote_of(kCalling + each)) == "probe;");
  CHECK(server.call() == "cancel;drop;read;");
  server.identity.set_members({{kMember, {{"zk7", 3888}}}}, 0);
  CHECK(server.decisions() == "cancel;drop;cancel;drop;cancel;drop;drop;");
  CHECK(server.answer(kConnected).empty());
}

TEST_CASE("A process that has connected before a reconfiguration named its address is a rival afterwards") {
  ConnectedServer server;
  if (GENERATE(true, false)) {
    server.identity.set_members({}, 1);
    CHECK(server.call() == "admit;");
    server.connect(kConnected);
    CHECK(server.call() == "admit;");
  }
  server.identity.set_members({{kMember, {{"zk7", 3888}}}}, 2);
  CHECK(server.call_with(ConnectedServer::vote_of(kCalling)) == "probe;");
  CHECK(server.answer(kConnected) == "refuse;");
  server.identity.set_members({}, 3);
  CHECK(server.identity.duplicate_ids(server.now).empty());
}

TEST_CASE("A leader is reported if it still pings after another process has taken its address") {
  ConnectedServer server;
  const Role role{.serves = true, .leader = kMember, .epoch = 1};
  server.identity.set_role(role);
  CHECK(server.call_with(ConnectedServer::vote_of(kCalling)) == "probe;");
  CHECK(server.answer(kCalling) == "admit;");
  const auto look = [&] {
    quorum::Notification vote = ConnectedServer::vote_of(kCalling);
    vote.state = quorum::PeerState::looking;
    CHECK(server.identity.take_notification(kMember, vote, "10.0.0.3", server.now));
  };
  const quorum::QuorumPacket ping{static_cast<int32_t>(quorum::PacketType::ping), 0, {}};
  CHECK(PeerIdentity::watches(ping));
  server.identity.note_connected(kMember);
  look();  // could be the leader's own vote from before its election
  server.identity.take_packet(LinkId{1}, true, ping, role);
  server.wait_ms(Rivals::kOldVoteMs);
  look();
  CHECK(server.identity.duplicate_ids(server.now).empty());

  server.identity.take_packet(LinkId{1}, true, ping, role);
  const std::vector<DuplicateId> duplicates = server.identity.duplicate_ids(server.now);
  REQUIRE(duplicates.size() == 1);
  CHECK(duplicates.front().refused == "10.0.0.4");
  CHECK(server.identity.duplicate_ids(server.now.plus_ms(Rivals::kReportMs)).empty());
  server.identity.set_role({});
  CHECK(server.identity.duplicate_ids(server.now).empty());
}

TEST_CASE("A connection that reaches another process at a granted address is closed unheard") {
  constexpr ServerId kMoved{1};
  ConnectedServer server(true);
  quorum::Notification grant = ConnectedServer::vote_of(std::nullopt);
  quorum::append_locations(grant, {{kMember, kConnected, "", 7}, {kMoved, 10, "10.0.0.9", 5}});
  CHECK(server.identity.take_notification(kMember, grant, "10.0.0.4", server.now));
  CHECK(server.decisions() == "probe 10.0.0.9;");
  server.answer(10);
  const int64_t instance = GENERATE(10, 11);
  quorum::Notification vote = ConnectedServer::vote_of(std::nullopt);
  quorum::append_locations(vote, {{kMoved, instance, "", 5}});
  server.identity.note_connected(kMoved);
  CHECK(server.identity.take_notification(kMoved, vote, "10.0.0.9", server.now) == (instance == 10));
  CHECK(server.decisions() == (instance == 10 ? "" : "reconnect;"));
}

TEST_CASE("Only with followMovedPeers is a leader's grant used, and the own location is always reported") {
  const bool follows = GENERATE(true, false);
  const uint64_t directory = GENERATE(0U, 7U);
  const bool is_used = follows && directory != 0;
  ConnectedServer server(follows);
  quorum::Notification message = ConnectedServer::vote_of(std::nullopt);
  message.state = quorum::PeerState::leading;
  quorum::append_locations(message,
                           {{kMember, kConnected, "", directory}, {ServerId{1}, 10, "10.0.0.9", directory}});
  CHECK(server.identity.take_notification(kMember, message, "10.0.0.4", server.now));
  CHECK(server.decisions() == (is_used ? "probe 10.0.0.9;" : ""));
  server.answer(10);
  CHECK(server.identity.fallback_address(ServerId{1}) == (is_used ? "10.0.0.9" : ""));
  server.identity.add_locations(message, "10.0.0.2");
  CHECK(quorum::take_locations(message) == std::vector<quorum::Location>{{ServerId{2}, 20, "10.0.0.2", 0}});
}

TEST_CASE("A numeric address has one spelling, and nothing else passes for one") {
  CHECK(numeric_address("FD00:0:0::01") == "fd00::1");
  CHECK(numeric_address("fe80::1%eth0") == "fe80::1%eth0");
  for (const char* text : {"", "zk1", "10.0.0", "10.0.0.1%eth0", "fe80::1%a\nb"})
    CHECK_FALSE(numeric_address(text));
  CHECK_FALSE(address_in("[0::0]:3888"));
}

}  // namespace paddock::peer_identity
