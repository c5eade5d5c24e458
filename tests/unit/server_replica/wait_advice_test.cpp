// Which server is told to force a recovery, and when it refuses. tests/process/waits.py takes the advice.
#include "server/replica/wait_advice.h"

#include <catch2/catch.hpp>

namespace paddock::replica {
namespace {

using Catch::Matchers::EndsWith;
using AdviceKind = zab::WaitReason::Kind;

WaitState::Server holding(uint32_t counter,
                          zab::LogSummary::Promises promises = zab::LogSummary::Promises::kept) {
  WaitState::Server server;
  server.log.position = {1, Zxid::of(1, counter)};
  server.log.promises = promises;
  return server;
}

// Server 1 has five transactions, and server 3 is missing.
WaitState beside(const WaitState::Server& second) {
  WaitState state;
  state.reason = {AdviceKind::voters_empty, {ServerId{2}}};
  state.self = ServerId{1};
  state.reachable = {{ServerId{1}, holding(5)}, {ServerId{2}, second}};
  state.missing = {ServerId{3}};
  state.has_quorum = true;
  state.data_dir = "/data";
  return state;
}

bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("the server with the newest data prints the command, and an original wins against its copy") {
  const uint32_t counter = GENERATE(4U, 5U, 6U);
  WaitState state = beside(holding(counter, zab::LogSummary::Promises::lost));
  CHECK(mentions(explain(state), "histories continue") == (counter <= 5));
  CHECK(obstacle_to_recovery(state).empty() == (counter <= 5));
  state.self = ServerId{2};
  CHECK(mentions(explain(state), "histories continue") == (counter > 5));
  CHECK(obstacle_to_recovery(state).empty() == (counter >= 5));
}

TEST_CASE("no forced recovery is advised if it would be refused or would not end the wait") {
  WaitState state = beside(holding(4));
  std::string instead;
  SECTION("the reachable voters are no quorum") {
    state.has_quorum = false;
    instead = "start empty servers";
  }
  SECTION("another server has a leader") {
    state.reachable[ServerId{2}].has_leader = true;
    CHECK(mentions(obstacle_to_recovery(state), "server 2 has a leader"));
    instead = "Start or reconnect server 3";
  }
  SECTION("an observer has newer data") {
    state.reachable[ServerId{4}] = {holding(6).log, false, false};
    CHECK(mentions(obstacle_to_recovery(state), "newer data"));
    instead = "give a vote to server 4";
  }
  SECTION("an Apache server has newer data") {
    state.reachable[ServerId{2}] = holding(6, zab::LogSummary::Promises::unreported);
    instead = "run this release of Paddock on server 2";
  }
  CHECK(mentions(explain(state), instead));
  CHECK_FALSE(mentions(explain(state), "histories continue"));
}

TEST_CASE("a majority of old servers is upgraded one release at a time, and a minority at once") {
  WaitState state = beside(holding(4));
  state.reason = {
      AdviceKind::old_release, {ServerId{2}}, zab::describe_old_release(zab::kRelease06OrEarlier)};
  state.reachable.at(ServerId{2}).log.release = zab::kRelease06OrEarlier;
  CHECK_THAT(explain(state),
             EndsWith("Install Paddock " + zab::release_name(zab::this_release()) + " on server 2"));
  state.missing.clear();
  state.reachable[ServerId{3}] = state.reachable.at(ServerId{2});
  state.reason.servers.insert(ServerId{3});
  CHECK(mentions(explain(state), "Install Paddock 0.7 on this server instead"));
}

TEST_CASE("a quarantine is advised only while the other cluster responds, and with both directories") {
  WaitState state = beside(holding(4));
  state.reason.kind = AdviceKind::other_cluster;
  state.log_dir = "/Bob's log";
  CHECK_THAT(explain(state), EndsWith(R"(paddock histories aside --log-dir '/Bob'\''s log' /data)"));
  state.reachable.erase(ServerId{2});
  CHECK_FALSE(mentions(explain(state), "histories aside"));
}

}  // namespace paddock::replica
