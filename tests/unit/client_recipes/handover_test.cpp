// The requests that a contender sends between its create and its turn.
#include <catch2/catch.hpp>
#include <optional>
#include <string>
#include <vector>

#include "client/recipes/line.h"
#include "client/recipes/semaphore.h"
#include "client/recipes/session_heartbeat.h"
#include "protocol/base/random.h"
#include "protocol/client/freshness.h"
#include "scene.h"

namespace paddock::recipes {
namespace {

// One client, and the directory /lock with `others` contenders of other clients.
struct HandoverScene {
  explicit HandoverScene(int others, int32_t timeout_ms = 60'000, std::string_view kind = "__lock__") {
    while (made < others) names.push_back(fmt::format("other{}{:010}", kind, made++));
    client::ClientOptions options;
    options.session.timeout_ms = timeout_ms;
    zk = std::make_shared<client::AsyncClient>(io.get_executor(),
                                               client::ConnectString{{server.address()}, ""}, options);
    line.directory = "/lock";
    line.lost_when = LossPolicy::before_expiry;
  }
  ~HandoverScene() { stop.request_stop(); }
  HandoverScene(const HandoverScene&) = delete;
  HandoverScene& operator=(const HandoverScene&) = delete;

  Answer answer(OpCode type, std::string_view body) {
    if (type == OpCode::sync) return {.body = client::proof_answer()};
    if (type == OpCode::multi) return {.err = ErrorCode::quota_exceeded};
    if (type == OpCode::get_children2) return children({names.begin(), names.end()});
    if (type == OpCode::create2) {
      const std::string path =
          jute::decoded<client::CreateRequest>(body)->path.str() + fmt::format("{:010}", made++);
      names.push_back(name_in(path));
      return std::exchange(loses_create, false) ? Answer{.drop = true} : created(path);
    }
    if (type == OpCode::remove)
      std::erase(names, name_in(jute::decoded<client::DeleteRequest>(body)->path.str()));
    if (type != OpCode::get_data && type != OpCode::exists) return {};
    const std::string name = name_in(jute::decoded<client::PathWatchRequest>(body)->path.str());
    if (std::find(names.begin(), names.end(), name) == names.end()) return {.err = ErrorCode::no_node};
    if (type == OpCode::exists) {
      client::Stat stat;
      stat.ephemeral_owner = kSession;
      return {.body = jute::encoded(client::StatResponse{stat})};
    }
    watched = name;
    return node_of(kSession, "");
  }
  static std::string name_in(const std::string& path) { return path.substr(path.rfind('/') + 1); }

  void ask(Async<Outcome<Hold>> request) {
    boost::asio::co_spawn(
        io, std::move(request),
        [result = hold](const std::exception_ptr&, Outcome<Hold> got) { *result = std::move(got); });
  }
  void join() { ask(stand_in_line(zk, line, stop.get_token())); }
  void await_watch(size_t index) {
    client::run_until(io, [&] { return watched == names.at(index); });
  }
  void await_turn() {
    client::run_until(io, [&] { return hold->has_value(); });
    REQUIRE((*hold)->err == ErrorCode::ok);
    CHECK_FALSE((*hold)->value.is_lost());
  }
  // Lets the client receive all that the server has sent, and send what follows from it.
  void settle() {
    for (int i = 0; i < 5; ++i) {
      bool answered = false;
      zk->who_am_i([&](const auto&) { answered = true; });
      client::run_until(io, [&] { return answered; });
    }
  }
  // Deletes the nodes from `first` to `last`, and sends the events of the last.
  void remove(size_t first, size_t last, bool with_marker) {
    const std::string path = "/lock/" + names.at(last);
    names.erase(names.begin() + std::ptrdiff_t(first), names.begin() + std::ptrdiff_t(last + 1));
    if (with_marker) server.send_event(client::EventType::created, release_marker(path));
    server.send_event(client::EventType::deleted, path);
  }
  auto count(OpCode type) const { return std::count(server.seen().begin(), server.seen().end(), type); }

  std::vector<std::string> names;
  int made = 0;
  std::string watched;
  bool loses_create = false;
  LineOptions line;
  std::stop_source stop;
  boost::asio::io_context io;
  client::FakeServer server{io, [this](OpCode type, std::string_view body) { return answer(type, body); }};
  ClientPtr zk;
  client::LastWords last_words{io, zk};
  std::shared_ptr<std::optional<Outcome<Hold>>> hold = std::make_shared<std::optional<Outcome<Hold>>>();
};

}  // namespace

TEST_CASE("the create of a free lock confirms the session, counted from its sending") {
  HandoverScene scene(0);
  scene.line.naming = GENERATE(Naming::kazoo, Naming::curator);
  scene.join();
  client::run_until(scene.io, [&] { return scene.count(OpCode::create2) == 1; });
  const int64_t received_ms = boot_clock_ms();
  scene.await_turn();
  CHECK(scene.count(OpCode::sync) == 0);
  CHECK(SessionHeartbeat::of(scene.zk)->latest().value().sent_ms <= received_ms);
}

TEST_CASE("the create of a semaphore's lease confirms the session") {
  HandoverScene scene(0);
  Semaphore semaphore(scene.zk, "/lock", 2,
                      {.naming = Naming::curator, .lost_when = LossPolicy::before_expiry});
  scene.ask(semaphore.acquire());
  scene.await_turn();
  CHECK(scene.count(OpCode::sync) == 0);
}

TEST_CASE("a create whose response was lost does not replace the heartbeat") {
  HandoverScene scene(0);
  scene.settle();
  scene.loses_create = true;
  scene.join();
  scene.await_turn();
  CHECK(scene.count(OpCode::create2) == 1);
  CHECK(scene.count(OpCode::sync) == 2);  // one precedes the search for the node
}

TEST_CASE("a contender sends heartbeats only once it is near the head of the queue") {
  HandoverScene scene(100, 3000);
  scene.join();
  scene.await_watch(95);
  const auto reads = scene.count(OpCode::exists);
  client::run_until(scene.io, [&] { return scene.count(OpCode::exists) >= reads + 2; });
  CHECK(scene.count(OpCode::sync) == 0);

  const bool with_marker = GENERATE(false, true);
  scene.remove(0, 95, with_marker);
  client::run_until(scene.io, [&] { return scene.count(OpCode::sync) == 2; });
  CHECK(scene.watched == scene.names.at(3));
  CHECK_FALSE(scene.hold->has_value());
  scene.remove(0, 3, with_marker);
  scene.await_turn();
  CHECK(scene.count(OpCode::get_children2) == (with_marker ? 1 : 3));
}

TEST_CASE("only the first readers that wait for one writer send heartbeats") {
  const int readers = GENERATE(1, 100);
  HandoverScene scene(readers, 3000, "__rlock__");
  scene.names.front() = "writer__lock__0000000000";
  scene.line.claim = Claim::read;
  scene.join();
  client::run_until(scene.io, [&] { return scene.count(OpCode::exists) >= 3; });
  CHECK((scene.count(OpCode::sync) > 0) == (readers == 1));
}

TEST_CASE("in a long queue only a release marker spares the listing") {
  HandoverScene scene(100);
  scene.line.lost_when = LossPolicy::suspended;
  scene.join();
  scene.await_watch(99);
  scene.remove(99, 99, false);
  scene.await_watch(98);
  scene.settle();
  CHECK_FALSE(scene.hold->has_value());
  CHECK(scene.count(OpCode::get_children2) == 2);
  scene.remove(0, 98, true);
  scene.await_turn();
  CHECK(scene.count(OpCode::get_children2) == 2);
}

TEST_CASE("a contender removes its watch on a marker that was not created, whoever listens to all events") {
  HandoverScene scene(100);
  scene.line.lost_when = LossPolicy::suspended;
  client::Subscription all_events;
  if (GENERATE(false, true)) all_events = scene.zk->listen_events([](const client::Event&) {});
  scene.join();
  scene.await_watch(99);
  scene.settle();
  const bool with_marker = GENERATE(false, true);
  scene.remove(0, 99, with_marker);
  scene.await_turn();
  scene.settle();
  CHECK(scene.count(OpCode::remove_watches) == (with_marker ? 0 : 1));
}

TEST_CASE(
    "a holder announces its release only in a long queue of a mutex, and releases without it if rejected") {
  const auto [unrelated, claim, transactions] = GENERATE(table<int, Claim, int>({{10, Claim::lock, 0},
                                                                                 {100, Claim::lock, 1},
                                                                                 {100, Claim::latch, 1},
                                                                                 {100, Claim::write, 0},
                                                                                 {100, Claim::read, 0}}));
  HandoverScene scene(unrelated, 60'000, "-unrelated-");
  scene.line.claim = claim;
  scene.join();
  scene.await_turn();
  scene.hold->reset();
  client::run_until(scene.io, [&] { return scene.count(OpCode::remove) == 1; });
  CHECK(scene.count(OpCode::multi) == transactions);
}

TEST_CASE("the nearest places give a contender the same node to wait for as the whole queue") {
  Random random(7);
  for (int round = 0; round < 500; ++round) {
    std::vector<std::string> names{"unrelated"};
    const uint64_t length = 1 + random.below(40);
    for (uint64_t number = 0; number < length; ++number) {
      const std::string name = fmt::format("x{}{:010}", random.one_in(3) ? "__lock__" : "__rlock__", number);
      names.insert(names.begin() + std::ptrdiff_t(random.below(names.size())), name);
    }
    const std::string own = names[random.below(length)];
    const size_t seats = 1 + random.below(3);
    const auto awaited = [&](const std::vector<std::string>& children) {
      std::vector<Position> line = places(children);
      put_in_order(line);
      const auto blockers = blockers_of(line, place_of(line, own).value(), seats);
      return blockers.empty() ? "nothing" : blockers.back();
    };
    const std::vector<std::string> nearest = nearest_places(names, {own}, seats);
    CHECK(nearest.size() <= 1 + 2 * seats);
    CHECK(awaited(nearest) == awaited(names));
  }
}

}  // namespace paddock::recipes
