// Point-in-time reads and lists of changes, compared with a model that remembers every state.
#include "protocol/base/random.h"
#include "world.h"

namespace paddock::history {
namespace {

void check_told(World& world, const std::string& path, Zxid at) {
  const auto& nodes = world.past.at(at);
  const auto expected = nodes.find(path);
  const Told told = world.ask(PastTask::children, path, at);
  CAPTURE(path, at.value);
  REQUIRE(told.answer.reach == static_cast<int32_t>(PastReach::reached));
  REQUIRE(told.answer.nodes.size() == 1);
  if (expected == nodes.end()) {
    CHECK(told.presence() == Presence::absent);
    CHECK(told.answer.names.empty());
    return;
  }
  REQUIRE(told.presence() == Presence::present);
  CHECK(told.names() == expected->second.children);
  const Told node = world.ask(PastTask::nodes, path, at);
  CHECK(node.answer.nodes.items[0].data.copy() == expected->second.data);
  CHECK(node.answer.nodes.items[0].stat == expected->second.stat);
}

void check_families(World& world, Zxid at) {
  const std::vector<std::string> parents = {"/", "/n0", "/n1", "/n2", "/n3"};
  std::vector<std::string> expected;
  for (const std::string& parent : parents) {
    const auto node = world.past.at(at).find(parent);
    if (node == world.past.at(at).end()) continue;
    for (const std::string& name : node->second.children)
      expected.push_back((parent == "/" ? "" : parent) + "/" + name);
  }
  const Told told = world.ask(world.question(PastTask::families, parents, at, user("ann")));
  CAPTURE(at.value);
  CHECK(told.answer.nodes.size() == parents.size());
  CHECK(told.names() == expected);
}

// One step of somebody who creates, changes and deletes below /a, and whose sessions end.
void step(World& world, Random& random) {
  const auto& now = world.past.rbegin()->second;
  const std::string parent = random.one_in(3) ? "/" : "/n" + std::to_string(random.below(4));
  const std::string path = (parent == "/" ? "" : parent) + "/n" + std::to_string(random.below(4));
  const bool is_there = now.contains(path);
  const bool has_parent = now.contains(parent) && now.at(parent).stat.ephemeral_owner == 0;
  const std::string data = "data " + std::to_string(random.below(1000));
  if (!is_there && has_parent) {
    const bool ephemeral = random.one_in(5) && parent != "/";
    world.create(path, data, kOpen, ephemeral, ephemeral ? 8 : 7);
  } else if (is_there && now.at(path).children.empty() && random.one_in(3)) {
    world.remove(path);
  } else if (is_there) {
    random.one_in(6) ? world.set_acl(path, kOpen) : world.set(path, data);
  } else {
    world.commit(client::OpCode::close_session, txn::BareCloseSessionTxn{}, 8);
  }
}

TEST_CASE("every node is told as it was behind every transaction, stat for stat") {
  World world;
  Random random(GENERATE(range(1, 3)));
  std::vector<Zxid> points;
  for (int i = 0; i < 400; ++i) {
    step(world, random);
    if (random.one_in(20)) world.recorder->cut();
  }
  for (int i = 0; i < 300; ++i) {
    const Zxid at{static_cast<int64_t>(random.below(400)) + 1};
    const std::string top = "/n" + std::to_string(random.below(4));
    check_told(world, random.one_in(2) ? top : top + "/n" + std::to_string(random.below(4)), at);
    if (random.one_in(10)) check_told(world, "/", at);
    if (random.one_in(5)) check_families(world, at);
  }
}

TEST_CASE("a transaction of several operations is one change") {
  World world;
  world.create("/a", "one");
  const std::string set = txn::encode_body(txn::SetDataTxn{"/a", "two", 1});
  const std::string again = txn::encode_body(txn::SetDataTxn{"/a", "three", 2});
  const std::string child = txn::encode_body(txn::CreateTxn{"/a/b", "x", kOpen, false, 1});
  const auto type = [](client::OpCode op) { return static_cast<int32_t>(op); };
  txn::MultiTxn multi;
  multi.txns.items = {{type(client::OpCode::set_data), set},
                      {type(client::OpCode::create), child},
                      {type(client::OpCode::set_data), again}};
  const Zxid changed = world.commit(client::OpCode::multi, multi);
  const Told told = world.ask(PastTask::changes, "/a", {});
  REQUIRE(told.answer.changes.size() == 2);
  CHECK(told.answer.changes.items[0].zxid == changed.value);
  CHECK(told.answer.changes.items[0].before.data.view() == "one");
  CHECK(told.answer.changes.items[0].after.data.view() == "three");
  for (const Zxid at : {Zxid{1}, changed}) check_told(world, "/a", at);
}

TEST_CASE("changes name who made them, and come in pages, the newest first") {
  World world;
  world.create("/a", "0", kOpen, false, 8);
  for (int i = 1; i <= 3; ++i) world.set("/a", std::to_string(i));
  world.remove("/a");
  Query question = world.question(PastTask::changes, {"/a"}, {}, user("ann"));
  const Told all = world.ask(question);
  REQUIRE(all.answer.changes.size() == 5);
  const auto& deleted = all.answer.changes.items[0];
  CHECK(deleted.after.presence == static_cast<int32_t>(Presence::absent));
  CHECK(deleted.before.data.view() == "3");
  CHECK(deleted.address.view() == "10.0.0.1");
  CHECK(deleted.user.view() == "sasl:ann");
  CHECK(all.answer.changes.items[4].address.is_null());
  CHECK(all.answer.changes.items[4].session == 8);
  question.before = Zxid{3};
  const Told older = world.ask(question);
  REQUIRE(older.answer.changes.size() == 2);
  CHECK(older.answer.changes.items[0].after.data.view() == "1");
}

// --- Who may see it

Presence seen_by(World& world, const char* name, Zxid at) {
  return world.ask(PastTask::nodes, "/a", at, user(name)).presence();
}

TEST_CASE("what was open, and is protected now, is hidden at every point") {
  World world;
  const Zxid open = world.create("/a", "secret");
  const Zxid closed = world.set_acl("/a", only("ann"));
  world.create("/b", "x");
  CHECK(seen_by(world, "eve", open) == Presence::hidden);
  CHECK(seen_by(world, "eve", closed) == Presence::hidden);
  CHECK(seen_by(world, "ann", open) == Presence::present);
  SECTION("and stays so when it is deleted") {
    world.remove("/a");
    CHECK(seen_by(world, "eve", open) == Presence::hidden);
    CHECK(seen_by(world, "ann", open) == Presence::present);
    const Told changes = world.ask(PastTask::changes, "/a", {}, user("eve"));
    CHECK(changes.answer.changes.empty());
    CHECK(changes.answer.hidden);
  }
  SECTION("and when it is open again") {
    const Zxid again = world.set_acl("/a", kOpen);
    CHECK(seen_by(world, "eve", open) == Presence::hidden);
    CHECK(seen_by(world, "eve", again) == Presence::present);
  }
}

TEST_CASE("whoever creates a node again gets no right to the one that was there") {
  World world;
  const Zxid first = world.create("/a", "of ann", only("ann"));
  world.remove("/a");
  const Zxid second = world.create("/a", "of eve", only("eve"));
  world.set("/a", "still of eve");
  CHECK(seen_by(world, "eve", first) == Presence::hidden);
  CHECK(seen_by(world, "eve", second) == Presence::present);
  CHECK(seen_by(world, "ann", first) == Presence::present);
  CHECK(seen_by(world, "ann", second) == Presence::hidden);
  CHECK(world.ask(PastTask::changes, "/a", {}, user("eve")).answer.changes.size() == 2);
}

TEST_CASE("the children of a node are told to who may read it since then") {
  World world;
  world.create("/a", "");
  const Zxid with_child = world.create("/a/b", "x");
  world.remove("/a/b");
  CHECK(world.ask(PastTask::children, "/a", with_child, user("eve")).names() ==
        std::vector<std::string>{"b"});
  world.set_acl("/a", only("ann"));
  for (const PastTask task : {PastTask::children, PastTask::names}) {
    const Told told = world.ask(task, "/a", with_child, user("eve"));
    if (task == PastTask::children) CHECK(told.presence() == Presence::hidden);
    CHECK(told.names().empty());
    CHECK(world.ask(task, "/a", with_child, user("ann")).names() == std::vector<std::string>{"b"});
  }
}

TEST_CASE("an open node that was deleted is protected by the nearest live node at or above its path") {
  World world;
  for (const char* path : {"/a", "/a/b"}) world.create(path, "");
  const Zxid at = world.create("/a/b/c", "secret");
  world.remove("/a/b/c");
  CHECK(world.ask(PastTask::nodes, "/a/b/c", at, user("eve")).value() == "secret");
  SECTION("its parent") {
    world.set_acl("/a/b", only("ann"));
  }
  SECTION("an ancestor") {
    world.remove("/a/b");
    world.set_acl("/a", only("ann"));
  }
  SECTION("its successor") {
    world.create("/a/b/c", "", only("ann"));
  }
  CHECK(world.ask(PastTask::nodes, "/a/b/c", at, user("eve")).value() == "(hidden)");
  for (const PastTask task : {PastTask::changes, PastTask::subtree, PastTask::onward}) {
    const Zxid from = task == PastTask::onward ? Zxid{1} : Zxid{};
    CHECK(world.ask(task, "/a/b/c", from, user("eve")).bytes->find("secret") == std::string::npos);
    CHECK(world.ask(task, "/a/b/c", from, user("ann")).bytes->find("secret") != std::string::npos);
  }
  const Told stream = world.ask(PastTask::onward, "/a/b/c", at, user("eve"));
  REQUIRE(stream.answer.changes.size() == 1);
  CHECK(stream.answer.changes.items[0].after.presence == static_cast<int32_t>(Presence::absent));
}

TEST_CASE("a client that the last ACL of a deleted node names reads it below an unreadable parent") {
  World world;
  world.create("/apps", "", only("admin"));
  const Zxid at = world.create("/apps/ann", "first");
  world.set_acl("/apps/ann", only("ann"));
  world.remove("/apps/ann");
  CHECK(world.ask(PastTask::nodes, "/apps/ann", at).value() == "first");
  CHECK(world.ask(PastTask::changes, "/apps/ann", {}).answer.changes.size() == 3);
}

TEST_CASE("the last ACLs of a path cover all its later nodes, and hide those that exclude the client") {
  World world;
  world.create("/a", "", only("earlier"));
  world.remove("/a");
  const Zxid at = world.create("/a", "");
  for (const char* name : {"ann", "ann", "bob", "eve"}) {
    world.set_acl("/a", only(name));
    world.remove("/a");
    world.create("/a", "");
  }
  world.set_acl("/a", only("reopened"));
  world.set_acl("/a", kOpen);
  world.remove("/a");
  world.create("/a", "", only("ephemeral"), true);
  world.remove("/a");
  world.create("/a", "", only("live"));
  if (GENERATE(false, true)) world.write_files();
  const auto seen_by = [&](const char* name) {
    const Told told = world.ask(PastTask::last_acls, "/a", at, user(name));
    std::string text;
    for (const client::PastChange& change : told.answer.changes)
      text += change.before.acl.empty() ? "? " : change.before.acl.items[0].id.id.str() + " ";
    return text;
  };
  CHECK(seen_by("ann") == "ann ? ");
  CHECK(seen_by("bob") == "? bob ");
  for (const char* name : {"earlier", "reopened", "ephemeral", "live"}) CHECK(seen_by(name) == "? ");
}

TEST_CASE("the right to list one node tells no child of another node in the same question") {
  World world;
  for (const char* path : {"/open", "/open/a", "/closed"}) world.create(path, "");
  world.set_acl("/closed", only("ann"));
  const Zxid at = world.create("/closed/secret", "");
  world.remove("/closed/secret");
  const auto told = [&](PastTask task, const char* who) {
    return world.ask(world.question(task, {"/open", "/closed"}, at, user(who))).names();
  };
  using Names = std::vector<std::string>;
  CHECK(told(PastTask::children, "eve") == Names{"a"});
  CHECK(told(PastTask::names, "eve") == Names{"a"});
  CHECK(told(PastTask::families, "eve") == Names{"/open/a"});
  CHECK(told(PastTask::families, "ann") == Names{"/open/a", "/closed/secret"});
}

TEST_CASE("an answer holds whole families, and none behind one that does not fit") {
  World world;
  for (const char* path : {"/small", "/small/a", "/large", "/last", "/last/b"}) world.create(path, "");
  for (const char letter : {'a', 'b', 'c', 'd', 'e'})
    world.create("/large/" + std::string(900'000, letter), "");
  const Told first =
      world.ask(world.question(PastTask::families, {"/small", "/large", "/last"}, {}, user("ann")));
  CHECK(first.answer.nodes.size() == 1);
  CHECK(first.names() == std::vector<std::string>{"/small/a"});
  const Told second = world.ask(world.question(PastTask::families, {"/large", "/last"}, {}, user("ann")));
  CHECK(second.answer.nodes.empty());
  CHECK(second.answer.names.empty());
}

TEST_CASE("a question about families copies a bounded number of names, but those of its first node always") {
  World world;
  world.keeps_model = false;
  for (const char* path : {"/small", "/small/a", "/large"}) world.create(path, "");
  std::vector<std::string> creations(50'001);
  txn::MultiTxn multi;
  for (size_t i = 0; i < creations.size(); ++i) {
    const std::string path = "/large/" + std::to_string(i);
    creations[i] = txn::encode_body(txn::CreateTxn{path, "", kOpen, false, -1});
    multi.txns.items.push_back({static_cast<int32_t>(client::OpCode::create), creations[i]});
  }
  world.commit(client::OpCode::multi, multi);
  for (const std::vector<std::string>& paths :
       {std::vector<std::string>{"/small", "/large"}, std::vector<std::string>{"/large", "/small"}}) {
    const Query question = world.question(PastTask::families, paths, {}, user("ann"));
    CHECK(question.paths == std::vector<std::string>{paths.front()});
    CHECK(question.children.size() == 1);
  }
}

TEST_CASE("what has come or gone below many nodes is told at once, to who may read them") {
  World world;
  for (const char* path : {"/a", "/a/b", "/a/b/c", "/d", "/d/e"}) world.create(path, "");
  world.remove("/a/b/c");
  world.set_acl("/d", only("ann"));
  const auto moves = [&](std::vector<std::string> paths, const char* who) {
    return world.ask(world.question(PastTask::moves, std::move(paths), {}, user(who))).names();
  };
  using Names = std::vector<std::string>;
  CHECK(moves({"/a", "/a/b", "/d"}, "ann") == Names{"/a/b", "/a/b/c", "/d/e"});
  CHECK(moves({"/a", "/a/b", "/d"}, "eve") == Names{"/a/b", "/a/b/c"});
  CHECK(moves({"/a/b/c"}, "ann").empty());
}

TEST_CASE("an ACL's secrets are for who could administer the node ever since") {
  World world;
  const znode::AclView list{client::Acl{client::kPermRead, {"world", "anyone"}},
                            client::Acl{client::kPermAll, {"sasl", "ann"}},
                            client::Acl{client::kPermRead, {"digest", "bob:secret"}}};
  const Zxid at = world.create("/a", "", list);
  world.remove("/a");
  const Told eve = world.ask(PastTask::nodes, "/a", at, user("eve"));
  CHECK(eve.answer.nodes.items[0].acl.items.at(2).id.id.view() == "bob:x");
  CHECK_FALSE(eve.answer.nodes.items[0].acl_is_whole);
  const Told ann = world.ask(PastTask::nodes, "/a", at, user("ann"));
  CHECK(ann.answer.nodes.items[0].acl.items.at(2).id.id.view() == "bob:secret");
  CHECK(ann.answer.nodes.items[0].acl_is_whole);
}

// --- How far it reaches

TEST_CASE("a time stands for the last transaction of that time") {
  World world;
  const Zxid first = world.create("/a", "one");
  const int64_t first_ms = world.now_ms;
  world.set("/a", "two");
  Query question = world.question(PastTask::nodes, {"/a"}, {}, user("ann"));
  for (const int64_t ms : {first_ms, first_ms + 9}) {
    question.at_ms = ms;
    const Told told = world.ask(question);
    CHECK(told.answer.zxid == first.value);
    CHECK(told.answer.nodes.items[0].data.view() == "one");
  }
  question.at_ms = first_ms + 10;
  CHECK(world.ask(question).answer.nodes.items[0].data.view() == "two");
  question.at_ms = World::kStartMs - 1;
  const Told too_old = world.ask(question);
  CHECK(too_old.answer.reach == static_cast<int32_t>(PastReach::too_old));
  CHECK(too_old.answer.oldest_ms == World::kStartMs);
  CHECK(too_old.answer.nodes.empty());
}

TEST_CASE("a gap hides only what may have changed in it") {
  World world;
  for (const char* path : {"/kept", "/deleted", "/deleted/child", "/changed", "/lost", "/busy"})
    world.create(path, "one");
  const Zxid early = world.now();
  world.set("/kept", "two");
  world.remove("/deleted/child");
  const Zxid last = world.remove("/deleted");
  Zxid inside;
  world.in_gap([&] {
    inside = world.set("/changed", "two");
    world.remove("/lost");
    world.create("/busy/new", "");
  });
  const Zxid resumed = world.now();
  world.set("/kept", "three");
  world.set("/changed", "three");

  CHECK(world.ask(PastTask::nodes, "/kept", early).value() == "one");
  CHECK(world.ask(PastTask::nodes, "/kept", last).value() == "two");
  CHECK(world.ask(PastTask::children, "/deleted", early).names() == std::vector<std::string>{"child"});
  CHECK(world.ask(PastTask::nodes, "/changed", resumed).value() == "two");
  CHECK(world.ask(PastTask::changes, "/kept", {}).answer.changes.size() == 3);
  for (const char* path : {"/changed", "/lost", "/busy"})
    CHECK(world.ask(PastTask::children, path, early).refusal() == PastRefusal::gap);
  const Told told = world.ask(PastTask::nodes, "/kept", inside);
  CHECK(told.refusal() == PastRefusal::gap);
  CHECK(told.details().gaps.items.at(0).after_zxid == last.value);
  CHECK(told.answer.oldest_zxid == resumed.value);
}

TEST_CASE("a node that may have been protected in a gap stays hidden") {
  World world;
  const Zxid first = world.create("/a", "secret");
  world.set("/a", "another secret");
  world.in_gap([&] {
    world.set_acl("/a", only("ann"));
    world.remove("/a");
  });
  CHECK(seen_by(world, "eve", first) == Presence::hidden);
  CHECK(world.ask(PastTask::changes, "/a", {}, user("eve")).answer.changes.empty());
}

TEST_CASE("a child that one multi updates and deletes is listed before it") {
  World world;
  world.create("/a", "");
  const Zxid before = world.create("/a/b", "x");
  world.recorder->cut();
  world.multi({{client::OpCode::set_data, txn::SetDataTxn{"/a/b", "y", 1}},
               {client::OpCode::remove, txn::DeleteTxn{"/a/b"}}});
  world.recorder->cut();
  world.write_files();
  check_told(world, "/a", before);
}

TEST_CASE("the changes of a subtree leave out what lies below an unreadable node") {
  World world;
  for (const char* path : {"/a", "/a/closed", "/a/closed/name", "/a/gone", "/b"}) world.create(path, "");
  world.set_acl("/a/closed", only("ann"));
  world.remove("/a/gone");
  const auto paths = [&](const char* who) {
    std::vector<std::string> all;
    const Told told = world.ask(PastTask::subtree, "/a", {}, user(who));
    for (const auto& change : told.answer.changes) all.push_back(change.path.str());
    return all;
  };
  CHECK(paths("eve") == std::vector<std::string>{"/a/gone", "/a/gone", "/a"});
  CHECK(paths("ann").size() == 6);
}

TEST_CASE("nodes with large values are answered a few at a time") {
  World world;
  world.keeps_model = false;
  std::vector<std::string> paths;
  for (int i = 0; i < 16; ++i)
    world.create(paths.emplace_back("/n" + std::to_string(i)), std::string(1 << 20, 'x'));
  const Zxid before = world.now();
  for (const std::string& path : paths) world.remove(path);
  const Told told = world.ask(world.question(PastTask::nodes, paths, before, user("ann")));
  CHECK(told.answer.nodes.size() == 4);
  CHECK(told.value().size() == 1 << 20);
}

TEST_CASE("a zxid that is still to come is no past") {
  World world;
  CHECK(world.ask(PastTask::nodes, "/", Zxid{5}).answer.reach == static_cast<int32_t>(PastReach::ahead));
}

TEST_CASE("what is applied again at a start is not noted again") {
  World first;
  first.create("/a", "one");
  World again(ResumePoint{Zxid{1}, World::kStartMs});
  again.create("/a", "one");
  again.recorder->cut();
  CHECK(again.recorder->take().empty());
  again.set("/a", "two");
  again.recorder->cut();
  const auto pieces = again.recorder->take();
  REQUIRE(pieces.size() == 1);
  CHECK(pieces[0].span.after == Zxid{1});
  CHECK(pieces[0].span.until == Zxid{2});
}

}  // namespace
}  // namespace paddock::history
