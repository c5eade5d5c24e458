#include "client/shell/trees/undo_plan.h"

#include <catch2/catch.hpp>

namespace paddock::client::shell {
namespace {

using Kind = UndoStep::Kind;

struct Tree {
  PastTree tree;

  NodeVersion& add(const char* path, const char* data) {
    NodeVersion node;
    node.presence = Presence::present;
    node.data = data;
    node.acl = {OwnedAcl{}};
    node.acl_is_whole = true;
    tree.nodes.push_back({path, node});
    return tree.nodes.back().node;
  }
};

std::vector<std::string> texts_of(const UndoPlan& plan) {
  std::vector<std::string> texts;
  for (const UndoStep& step : plan.steps) texts.push_back(step_text(step));
  return texts;
}

TEST_CASE("a plan creates what is gone, changes what is other, and deletes what is new, in tree order") {
  Tree then, now;
  then.add("/a", "one");
  then.add("/a/gone", "x").later_changes = 1;
  then.add("/a/other", "old").later_changes = 3;
  then.add("/a/same", "same");
  now.add("/a", "one");
  now.add("/a/new", "y");
  now.add("/a/other", "new");
  now.add("/a/same", "same");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a", false);
  CHECK(texts_of(plan) == std::vector<std::string>{"+ /a/gone (changed once since)",
                                                   "- /a/new (created since)",
                                                   "~ /a/other (changed 3 times since)"});
  CHECK(plan.count(Kind::create) == 1);
  CHECK(plan.steps[2].sets_data);
  CHECK_FALSE(plan.steps[2].sets_acl);
  CHECK(texts_of(plan_undo(then.tree, now.tree, "/a", true)) ==
        std::vector<std::string>{"+ /a/gone (changed once since)"});
}

TEST_CASE("sessions' nodes and the servers' own are no part of a plan, unless it begins there") {
  Tree then, now;
  then.add("/", "");
  then.add("/mine", "").stat.ephemeral_owner = 0x1000;
  then.add("/zookeeper/quota/a", "");
  now.add("/", "");
  now.add("/theirs", "").stat.ephemeral_owner = 0x2000;
  CHECK(plan_undo(then.tree, now.tree, "/", false).steps.empty());
  CHECK(plan_undo(then.tree, now.tree, "/zookeeper/quota", false).count(Kind::create) == 1);
}

TEST_CASE("what cannot be made as it was is left out, and counted") {
  Tree then, now;
  then.add("/hidden", "").presence = Presence::hidden;
  NodeVersion& masked = then.add("/masked", "");
  masked.acl = {OwnedAcl{kPermAll, "digest", "ann:x"}};
  masked.acl_is_whole = false;
  then.add("/closed", "old");
  now.add("/closed", "").presence = Presence::hidden;
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/", false);
  CHECK(plan.steps.empty());
  CHECK(plan.unreadable == 3);
}

TEST_CASE("children of a node whose past is hidden are not taken for new ones") {
  Tree then, now;
  then.add("/a", "").presence = Presence::hidden;
  now.add("/a", "");
  now.add("/a/b", "");
  now.add("/a/b/c", "");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a", false);
  CHECK(plan.steps.empty());
  CHECK(plan.unreadable == 1);
}

TEST_CASE("a new node that is hidden stays, for it may be ephemeral") {
  Tree then, now;
  then.add("/a", "");
  now.add("/a", "");
  now.add("/a/lock", "").presence = Presence::hidden;
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a", false);
  CHECK(plan.steps.empty());
  CHECK(plan.unreadable == 1);
}

TEST_CASE("nothing is planned below a node that cannot come back") {
  Tree then, now;
  NodeVersion& parent = then.add("/a", "old");
  parent.creations = 5;
  SECTION("its ACL is not shown whole") {
    parent.acl.push_back({kPermAll, "digest", "ann:x"});
    parent.acl_is_whole = false;
  }
  SECTION("a hidden node has its path") {
    now.add("/a", "").presence = Presence::hidden;
  }
  SECTION("an ephemeral node has its path") {
    now.add("/a", "new").stat.ephemeral_owner = 0x1000;
  }
  then.add("/a/b", "").creations = 5;
  then.add("/a/b/c", "");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a", false);
  CHECK(plan.steps.empty());
  CHECK(plan.counters.empty());
  CHECK(plan.unreadable + plan.occupied.size() == 1);
}

TEST_CASE("a node that a restore has left closed is opened, unless its ACL was set since") {
  Tree then, now;
  then.add("/queue", "");
  NodeVersion& closed = now.add("/queue", "");
  closed.acl = closed_acl(closed.acl, {{0, "ip", "10.0.0.1"}});
  for (const bool missing_only : {false, true}) {
    CHECK(texts_of(plan_undo(then.tree, now.tree, "/queue", missing_only)) ==
          std::vector<std::string>{"~ /queue (an earlier restore has left it closed)"});
  }
  closed.stat.aversion = 1;
  CHECK(plan_undo(then.tree, now.tree, "/queue", true).steps.empty());
}

TEST_CASE("a parent that is made anew goes on with its numbers") {
  Tree then, now;
  then.add("/queue", "").creations = 41;
  then.add("/queue/n0000000040", "");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/queue", false);
  REQUIRE(plan.counters.size() == 1);
  CHECK(plan.counters[0].path == "/queue");
  CHECK(plan.counters[0].next == 41);
  CHECK(plan.counters[0].missing == 40);  // one is made by the plan itself
  now.add("/queue", "").creations = 60;
  CHECK(plan_undo(then.tree, now.tree, "/queue", false).counters.empty());
}

}  // namespace
}  // namespace paddock::client::shell
