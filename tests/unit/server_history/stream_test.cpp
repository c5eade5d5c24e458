// The change stream, compared with a model that remembers every state.
#include <set>

#include "protocol/base/random.h"
#include "world.h"

namespace paddock::history {
namespace {

Told ask_onward(World& world, const std::string& root, Zxid at, const WindowLimits& limits = {},
                const char* who = "ann") {
  return world.ask(world.question(PastTask::onward, {root}, at, user(who)), limits);
}

void change_something(World& world, Random& random) {
  const std::string parent = random.one_in(2) ? "/a" : "/b";
  const std::string path = parent + "/n" + std::to_string(random.below(6));
  const auto& now = world.past.rbegin()->second;
  if (!now.contains(path)) {
    world.create(path, std::to_string(random.below(1000)));
  } else if (random.one_in(4)) {
    world.remove(path);
  } else if (random.one_in(5)) {
    world.set_acl(path, kOpen);
  } else {
    world.set(path, std::to_string(random.below(1000)));
  }
}

void check_node(const client::PastNode& told, const World::Nodes& nodes, const std::string& path) {
  const auto expected = nodes.find(path);
  const bool is_there = told.presence == static_cast<int32_t>(Presence::present);
  REQUIRE(is_there == (expected != nodes.end()));
  if (!is_there) return;
  CHECK(told.data.copy() == expected->second.data);
  CHECK(told.stat == expected->second.stat);
}

// Each node with what a change of it changes.
std::map<std::string, std::pair<int64_t, int32_t>> below_a(const World::Nodes& nodes) {
  std::map<std::string, std::pair<int64_t, int32_t>> versions;
  for (const auto& [path, node] : nodes) {
    if (path.starts_with("/a/")) versions[path] = {node.stat.mzxid, node.stat.aversion};
  }
  return versions;
}

TEST_CASE("every change behind a point is told once, in order, in whole transactions, whatever the pieces") {
  World world;
  Random random(GENERATE(range(1, 6)));
  world.create("/a", "");
  world.create("/b", "");
  const size_t limit = GENERATE(size_t{1}, size_t{2000}, size_t{1} << 20);
  std::set<int64_t> expected;  // the transactions that change something at or below /a
  Zxid at{2 + static_cast<int64_t>(random.below(20))};
  const Zxid begin = at;
  std::vector<int64_t> told;
  for (int round = 0; round < 10; ++round) {
    for (int i = 0; i < 30; ++i) {
      change_something(world, random);
      if (random.one_in(10)) world.recorder->cut();
    }
    bool has_more = true;
    while (has_more) {
      const Told answer = ask_onward(world, "/a", at, {limit, limit, limit});
      REQUIRE(answer.answer.reach == static_cast<int32_t>(PastReach::reached));
      for (const client::PastChange& change : answer.answer.changes) {
        const std::string path = change.path.str();
        CAPTURE(path, change.zxid);
        CHECK(change.zxid > at.value);
        CHECK(change.zxid <= answer.answer.zxid);
        check_node(change.before, world.past.at(Zxid{change.zxid - 1}), path);
        check_node(change.after, world.past.at(Zxid{change.zxid}), path);
        told.push_back(change.zxid);
      }
      has_more = answer.answer.more;
      REQUIRE((has_more ? answer.answer.zxid > at.value
                        : answer.answer.zxid == world.state->last_applied().value));
      at.value = answer.answer.zxid;
    }
  }
  for (auto state = std::next(world.past.find(begin)); state != world.past.end(); ++state) {
    if (below_a(state->second) != below_a(std::prev(state)->second)) expected.insert(state->first.value);
  }
  CHECK(told == std::vector<int64_t>(expected.begin(), expected.end()));
}

TEST_CASE("a transaction is not divided, however much it changes") {
  World world;
  world.create("/a", "");
  txn::MultiTxn multi;
  std::vector<std::string> parts;
  parts.reserve(5);
  for (int i = 0; i < 5; ++i)
    parts.push_back(txn::encode_body(txn::CreateTxn{"/a/n" + std::to_string(i), "x", kOpen, false, i + 1}));
  for (const std::string& part : parts)
    multi.txns.items.push_back({static_cast<int32_t>(client::OpCode::create), part});
  const Zxid whole = world.commit(client::OpCode::multi, multi);
  world.set("/a", "later");
  const Told first = ask_onward(world, "/a", Zxid{1}, {1, 1, 1});
  CHECK(first.answer.changes.size() == 5);
  CHECK(first.answer.zxid == whole.value);
  CHECK(first.answer.more);
  CHECK(ask_onward(world, "/a", whole, {1, 1, 1}).answer.changes.size() == 1);
}

TEST_CASE("what became large is left to the next answer, transaction by transaction") {
  World world;
  world.create("/a", "");
  const std::string large(3 << 20, 'x');
  for (int i = 0; i < 3; ++i) world.create("/a/n" + std::to_string(i), large);
  for (int i = 0; i < 3; ++i) world.remove("/a/n" + std::to_string(i));
  size_t changes = 0;
  Zxid at{1};
  for (int answers = 0; answers < 10; ++answers) {
    const Told told = ask_onward(world, "/a", at);
    changes += told.answer.changes.size();
    at.value = told.answer.zxid;
    if (!told.answer.more) break;
  }
  CHECK(changes == 6);
  CHECK(at == world.state->last_applied());
}

TEST_CASE("a very large transaction comes in parts to a client that supports it") {
  World world;
  world.create("/a", "");
  std::vector<std::string> paths;
  std::vector<World::Operation> deletions;
  for (int i = 0; i < 10; ++i)
    world.create(paths.emplace_back("/a/n" + std::to_string(i)), std::string(1000, 'x'));
  deletions.reserve(paths.size());
  for (const std::string& path : paths) deletions.emplace_back(client::OpCode::remove, txn::DeleteTxn{path});
  const Zxid before = world.now();
  const Zxid deleted = world.multi(deletions);
  world.create(paths.front(), "again");
  Query query = world.question(PastTask::onward, {"/a"}, before, user("ann"));
  std::vector<std::string> told;
  int32_t skip = 0;
  int answers = 0;
  do {
    query.options = client::PastOptions{0, skip};
    const Told part = world.ask(query, {1 << 20, 1000, 1 << 20, 3000});
    for (const auto& change : part.answer.changes) told.push_back(change.path.str());
    skip = part.details().partial_changes;
    CHECK(part.answer.zxid == (skip > 0 ? before : deleted).value);
    REQUIRE(++answers < 10);
  } while (skip > 0);
  CHECK(answers > 2);
  CHECK(told == paths);
}

TEST_CASE("a stream reports that an ACL hides or reveals a node, and nothing of the hidden versions") {
  World world;
  world.create("/a", "");
  world.create("/a/b", "first secret");
  const Zxid closed = world.set_acl("/a/b", only("ann"));
  world.set("/a/b", "second secret");
  world.set("/a/b", "public");
  const Zxid opened = world.set_acl("/a/b", kOpen);
  const Told told = ask_onward(world, "/a", Zxid{1}, {}, "eve");
  const auto& changes = told.answer.changes.items;
  REQUIRE(changes.size() == 2);
  CHECK(changes[0].zxid == closed.value);
  CHECK(changes[0].after.presence == static_cast<int32_t>(Presence::hidden));
  CHECK(changes[1].zxid == opened.value);
  CHECK(changes[1].after.data.view() == "public");
  CHECK(told.bytes->find("secret") == std::string::npos);
}

TEST_CASE("a position that a forced recovery has rolled back is a gap") {
  World world;
  world.begin_epoch(1);
  const Zxid last = world.create("/a", "");
  world.begin_epoch(2);
  const bool has_new_changes = GENERATE(false, true);
  if (has_new_changes) world.create("/a/new", "");
  const Told told = ask_onward(world, "/a", last.next());
  CHECK(told.refusal() == PastRefusal::rolled_back);
  CHECK(told.answer.oldest_zxid == last.value);
  CHECK(world.ask(PastTask::nodes, "/a", last.next()).refusal() == PastRefusal::rolled_back);
  CHECK(ask_onward(world, "/a", last).is_reached());
  CHECK(ask_onward(world, "/a", Zxid::of(2, 0)).is_reached());
}

TEST_CASE("a stream that crosses the restore of a backup gets a gap, and goes on after it") {
  World world;
  const Zxid before = world.create("/a", "");
  const int64_t before_ms = world.now_ms;
  world.commit(client::OpCode::create_session, txn::CreateSessionTxn{1000}, kRestoreSession.value);
  world.clock_error_ms = -86'400'000;  // a restored node keeps its old timestamps
  world.create("/a/restored", "x", kOpen, false, kRestoreSession.value);
  world.clock_error_ms = 0;
  const Zxid end = world.commit(client::OpCode::close_session, txn::CloseSessionTxn{}, kRestoreSession.value);
  world.create("/a/new", "");
  const Told told = ask_onward(world, "/a", before);
  CHECK(told.refusal() == PastRefusal::restored);
  CHECK(told.answer.oldest_zxid == end.value);
  CHECK(ask_onward(world, "/a", end).answer.changes.size() == 1);
  CHECK(world.ask_at_time("/a/restored", before_ms).value() == "(absent)");
}

TEST_CASE("a stream delivers the changes before a gap, then the gap, then the rest") {
  World world;
  const Zxid start = world.create("/a", "");
  const Zxid last = world.create("/a/b", "x");
  world.in_gap([&] { world.create("/a/c", ""); });
  const Zxid resumed = world.now();
  world.create("/a/d", "");
  const Told first = ask_onward(world, "/a", start);
  CHECK(first.answer.changes.size() == 1);
  CHECK(first.answer.zxid == last.value);
  CHECK(first.answer.more);
  const Told gap = ask_onward(world, "/a", last);
  CHECK(gap.refusal() == PastRefusal::gap);
  CHECK(gap.answer.oldest_zxid == resumed.value);
  CHECK(ask_onward(world, "/a", resumed).answer.changes.size() == 1);
  CHECK(ask_onward(world, "/a", Zxid{0x7000}).answer.reach == static_cast<int32_t>(PastReach::ahead));
}

TEST_CASE("the first changes of a backlog are answered without reading its later segments") {
  World world;
  world.keeps_model = false;
  const Zxid start = world.create("/a", "");
  for (int i = 0; i < 10; ++i) world.create("/a/n" + std::to_string(i), "");
  for (int i = 0; i < 600; ++i) world.set("/a/n" + std::to_string(i % 10), incompressible(1000, i));
  world.write_files();
  const Segments segments = world.files->segments();
  REQUIRE(segments.size() > 3);
  // The index at the end of each file stays readable.
  for (size_t i = 2; i < segments.size(); ++i) {
    std::string bytes = world.env.content(segments[i]->path);
    bytes.replace(0, bytes.size() / 10 * 9, bytes.size() / 10 * 9, '?');
    world.env.overwrite(segments[i]->path, bytes);
  }
  CHECK(ask_onward(world, "/a", start, {20'000}).answer.changes.size() > 20);
}

}  // namespace
}  // namespace paddock::history
