#include "server/insight/load.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <cmath>
#include <map>
#include <string>

#include "protocol/base/random.h"
#include "server/insight/ranking.h"

namespace paddock::insight {
namespace {

const auto kAlice = std::make_shared<const Requester>(Requester{"10.0.0.1", "digest:alice"});
const auto kBob = std::make_shared<const Requester>(Requester{"10.0.0.2", ""});

// A clock, a load, and the truth about it.
struct Server {
  explicit Server(uint64_t seed) : load(Random(seed), now) {}

  void ask(Kind kind, const std::string& path, const std::shared_ptr<const Requester>& client,
           int64_t bytes) {
    requests[path] += 1;
    traffic[path] += static_cast<double>(bytes);
    if (load.skips(static_cast<size_t>(bytes))) return;
    load.note(kind, static_cast<size_t>(bytes), path, client, now);
  }
  void pass(int64_t ms) {
    for (; ms > 0; ms -= 100) {
      now = now.plus_ms(std::min<int64_t>(ms, 100));
      load.tick(now);
    }
  }
  Ranking rank(Measure measure, size_t count, int64_t window_ms = kMinute) const {
    return insight::rank(load.samples(window_ms, now), measure, count);
  }

  Instant now = Instant{}.plus_ms(5000);
  Load load;
  std::map<std::string, double> requests;
  std::map<std::string, double> traffic;
};

std::vector<std::string> names(const std::vector<Row>& rows) {
  std::vector<std::string> names;
  names.reserve(rows.size());
  for (const Row& row : rows) names.push_back(row.name);
  return names;
}

using Names = std::vector<std::string>;

// A minute of a load that changes by the second, over few busy nodes and very many quiet ones.
void live_through_a_minute(Server& server, Random& random) {
  for (int second = 0; second < 59; ++second) {
    const auto rate = int64_t{100} << random.below(7);
    for (int64_t i = 0; i < rate; ++i) {
      if (i % (rate / 10) == 0) server.pass(100);
      const uint64_t die = random.below(100);
      const std::string path = die < 40   ? "/hot/" + std::to_string(random.below(3))
                               : die < 60 ? "/warm/" + std::to_string(random.below(20))
                                          : "/cold/" + std::to_string(random.below(5000));
      const int64_t bytes = path.starts_with("/warm") ? 20'000 : static_cast<int64_t>(random.below(200));
      server.ask(random.one_in(5) ? Kind::write : Kind::read, path, random.one_in(3) ? kAlice : kBob, bytes);
    }
  }
}

}  // namespace

TEST_CASE("a quiet server knows exactly who has asked for what") {
  Server server(1);
  for (int i = 0; i < 10; ++i) server.ask(Kind::read, "/a/x", kAlice, 100);
  for (int i = 0; i < 3; ++i) server.ask(Kind::write, "/a/y", kBob, 1000);
  server.ask(Kind::event, "/a/x", kBob, 50);
  const Ranking ranking = server.rank(Measure::requests, 10);
  CHECK(ranking.total.reads == 10);
  CHECK(ranking.total.writes == 3);
  CHECK(ranking.total.events == 1);
  CHECK(ranking.total.bytes == 4050);
  CHECK(names(ranking.paths) == Names{"/a/x", "/a/y"});
  CHECK(ranking.paths[0].margin == 0);
  CHECK(names(ranking.subtrees) == Names{"/a"});
  CHECK(names(ranking.clients) == Names{"10.0.0.1", "10.0.0.2"});
  CHECK(names(ranking.users) == Names{"digest:alice"});
  CHECK(names(server.rank(Measure::bytes, 1).paths) == Names{"/a/y"});
  CHECK(names(server.rank(Measure::events, 10).paths) == Names{"/a/x"});
}

TEST_CASE("a subtree of which one child has nearly everything is left out for that child") {
  Server server(1);
  for (int i = 0; i < 100; ++i) server.ask(Kind::read, "/org/team/app/" + std::to_string(i), kBob, 0);
  server.ask(Kind::read, "/org/other", kBob, 0);
  CHECK(names(server.rank(Measure::reads, 10).subtrees) == Names{"/org/team/app"});
}

TEST_CASE("ten thousand nodes that are read once each show up as the subtree above them") {
  Server server(3);
  for (int i = 0; i < 10'000; ++i) {
    if (i % 1000 == 0) server.pass(100);
    server.ask(Kind::read, "/app/" + std::to_string(i), kBob, 10);
  }
  const Ranking ranking = server.rank(Measure::reads, 3);
  REQUIRE(names(ranking.subtrees) == Names{"/app"});
  CHECK(std::abs(ranking.subtrees[0].reads - 10'000) <= ranking.subtrees[0].margin);
}

TEST_CASE("the true numbers lie within the margin in 99 of 100 cases, whatever the load does") {
  int rows = 0;
  int wrong = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Server server(seed);
    Random random(seed * 1000);
    live_through_a_minute(server, random);
    const auto judge = [&](Measure measure, const std::map<std::string, double>& truth) {
      Ranking ranking = server.rank(measure, 10);
      for (const Row& row : ranking.paths) {
        const double told = measure == Measure::bytes ? row.bytes : row.reads + row.writes;
        ++rows;
        wrong += std::abs(told - truth.at(row.name)) > row.margin + 1;
      }
      return ranking;
    };
    const Ranking ranking = judge(Measure::requests, server.requests);
    judge(Measure::bytes, server.traffic);
    // A subtree with a tenth of all requests is told, with a margin that leaves no doubt of it.
    const Names subtrees = names(ranking.subtrees);
    INFO("seed " << seed);
    for (const char* busy : {"/hot", "/warm", "/cold"}) {
      const auto found = std::ranges::find(subtrees, busy);
      REQUIRE(found != subtrees.end());
      const Row& row = ranking.subtrees[static_cast<size_t>(found - subtrees.begin())];
      CHECK(row.margin < 0.1 * (ranking.total.reads + ranking.total.writes));
    }
  }
  CHECK(rows == 800);
  CHECK(wrong <= rows / 50);
}

TEST_CASE("the last minute forgets, and the last day remembers") {
  Server server(1);
  for (int i = 0; i < 50; ++i) server.ask(Kind::read, "/old", kBob, 0);
  server.pass(61'000);
  server.ask(Kind::read, "/new", kBob, 0);
  CHECK(names(server.rank(Measure::requests, 10).paths) == Names{"/new"});
  CHECK(server.rank(Measure::requests, 10).covered_ms == 60'000);
  const Ranking day = server.rank(Measure::requests, 10, kDay);
  CHECK(names(day.paths) == Names{"/old", "/new"});
  CHECK(day.paths[0].reads == 50);
  CHECK(day.covered_ms == 61'000);
  server.now = server.now.plus_ms(86'400'000);
  server.load.tick(server.now);
  CHECK(server.rank(Measure::requests, 10, kDay).paths.empty());
}

TEST_CASE("a day of any load takes bounded memory, and the day's numbers stay true") {
  Server server(7);
  Random random(7);
  for (int minute = 0; minute < 60; ++minute) {
    for (int i = 0; i < 20'000; ++i) {
      if (i % 200 == 0) server.pass(600);
      server.ask(Kind::read, random.one_in(4) ? "/quarter" : "/rest/" + std::to_string(i % 100), kBob, 0);
    }
  }
  const Samples samples = server.load.samples(kDay, server.now);
  CHECK(samples.items.size() < 20'000);
  const Ranking day = rank(samples, Measure::requests, 1);
  REQUIRE(names(day.paths) == Names{"/quarter"});
  CHECK(std::abs(day.paths[0].reads - server.requests["/quarter"]) <= day.paths[0].margin);
  CHECK(day.paths[0].margin < 0.1 * day.total.reads);
}

TEST_CASE("of a very long path its beginning is kept, up to a whole name") {
  Server server(1);
  server.ask(Kind::read, "/top/" + std::string(200, 'a') + "/" + std::string(200, 'b'), kBob, 0);
  server.ask(Kind::read, "/" + std::string(400, 'c'), kBob, 0);
  CHECK(names(server.rank(Measure::requests, 10).paths) == Names{"/top/" + std::string(200, 'a')});
}

TEST_CASE("the time of a request is known once it is answered") {
  Server server(1);
  REQUIRE_FALSE(server.load.skips(10));
  const uint64_t number = server.load.note(Kind::write, 10, "/a", kBob, server.now);
  server.load.answered(number, 5, 2500);
  const Ranking ranking = server.rank(Measure::time, 10);
  REQUIRE(ranking.paths.size() == 1);
  CHECK(ranking.paths[0].waited_us == 2500);
  CHECK(ranking.paths[0].bytes == 15);
  server.pass(61'000);
  server.load.answered(number, 5, 9999);  // too late to matter
  CHECK(server.rank(Measure::time, 10, kDay).paths[0].waited_us == 2500);
}

TEST_CASE("paths are ranked by their first names, too, with all that is below") {
  Server server(1);
  for (int i = 0; i < 5; ++i) server.ask(Kind::read, "/a/b/c" + std::to_string(i), kBob, 0);
  for (int i = 0; i < 3; ++i) server.ask(Kind::read, "/a/x", kBob, 0);
  server.ask(Kind::write, "/a/b", kBob, 0);
  server.ask(Kind::read, "/", kBob, 0);
  const Samples samples = server.load.samples(15 * kMinute, server.now);
  CHECK(names(rank_paths(samples, Measure::reads, 2, 10)) == Names{"/a/b", "/a/x", "/"});
  CHECK(names(rank_paths(samples, Measure::reads, 1, 1)) == Names{"/a"});
  CHECK(names(rank_paths(samples, Measure::writes, 4, 10)) == Names{"/a/b"});
}

}  // namespace paddock::insight
