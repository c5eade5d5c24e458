#include "client/shell/trees/undo_plan.h"

#include <catch2/catch.hpp>

#include "protocol/client/owner.h"

namespace paddock::client::shell {
namespace {

using Kind = UndoStep::Kind;
using Reason = UndoSkip::Reason;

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
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(texts_of(plan) == std::vector<std::string>{"+ /a/gone (changed once since)",
                                                   "- /a/new (created since)",
                                                   "~ /a/other (changed 3 times since)"});
  CHECK(plan.count(Kind::create) == 1);
  CHECK(plan.steps[2].sets_data);
  CHECK_FALSE(plan.steps[2].sets_acl);
  CHECK(texts_of(plan_undo(then.tree, now.tree, "/a", {.missing_only = true})) ==
        std::vector<std::string>{"+ /a/gone (changed once since)"});
}

TEST_CASE("sessions' nodes and the servers' own are no part of a plan, unless it begins there") {
  Tree then, now;
  then.add("/", "");
  then.add("/mine", "").stat.ephemeral_owner = 0x1000;
  then.add("/zookeeper/quota/a", "");
  now.add("/", "");
  now.add("/theirs", "").stat.ephemeral_owner = 0x2000;
  CHECK(plan_undo(then.tree, now.tree, "/").steps.empty());
  CHECK(plan_undo(then.tree, now.tree, "/zookeeper/quota").count(Kind::create) == 1);
}

TEST_CASE("a plan leaves Consul's locks and semaphores alone, and restores the keys below them") {
  constexpr char kHeld[] = "#consul 0 1 0 session\nx";
  Tree then, now;
  then.add("/kv", "");
  then.add("/kv/.lock", "#consul 16210313421097356768 0 0 -\nold holders");
  then.add("/kv/released", kHeld);
  then.add("/kv/released/key", "x");
  then.add("/kv/taken", "x");
  now.add("/kv", "");
  now.add("/kv/.lock", "#consul 16210313421097356768 0 0 -\nnew holders");
  now.add("/kv/new", "");
  now.add("/kv/new/taken", kHeld);
  now.add("/kv/taken", kHeld);
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/kv");
  REQUIRE(texts_of(plan) == std::vector<std::string>{"+ /kv/released", "+ /kv/released/key"});
  CHECK(plan.steps[0].then->data == "#consul directory\n");
  CHECK(plan.count(Reason::held) == 4);
  CHECK(plan.count(Reason::above_lock) == 1);
  CHECK(plan_undo(then.tree, now.tree, "/kv", {.includes_held = true}).steps.size() == 6);
}

TEST_CASE("a plan never revives Consul's sessions, but restores an application's nodes of the same name") {
  Tree then, now;
  then.add("/c/sessions", "");
  then.add("/c/sessions/1", R"({"lockDelayNs":0,"ttlMs":10000})");
  then.add("/c/sessions/1/hold", "");
  now.add("/c/sessions", "");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/c/sessions", {.includes_held = true});
  CHECK(plan.steps.empty());
  CHECK(plan.count(Reason::sessions) == 1);
  then.tree.nodes[1].node.data = R"({"user":"ann"})";
  CHECK(plan_undo(then.tree, now.tree, "/c/sessions").count(Kind::create) == 2);
}

TEST_CASE("a plan neither revives nor removes the agents' copies of their hosts") {
  Tree then, now;
  for (Tree* tree : {&then, &now}) {
    for (const char* path : {"/s-known", "/s-known/instances", "/s-known/instances/web"}) tree->add(path, "");
    tree->add(tree == &then ? "/s-known/instances/web/left" : "/s-known/instances/web/dead", "{}");
    tree->add("/s-known/nodes", "");
    tree->add(tree == &then ? "/s-known/nodes/left" : "/s-known/nodes/dead", R"({"NodeID":"1"})");
  }
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/s-known");
  CHECK(plan.steps.empty());
  CHECK(plan.count(Reason::sessions) == 1);
}

TEST_CASE("what cannot be made as it was is left out, and counted") {
  Tree then, now;
  then.add("/hidden", "").presence = Presence::hidden;
  NodeVersion& masked = then.add("/masked", "");
  masked.acl = {OwnedAcl{kPermAll, "digest", "ann:x"}};
  masked.acl_is_whole = false;
  then.add("/closed", "old");
  now.add("/closed", "").presence = Presence::hidden;
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/");
  CHECK(plan.steps.empty());
  CHECK(plan.count(Reason::unreadable) == 3);
}

TEST_CASE("children of a node whose past is hidden are not taken for new ones") {
  Tree then, now;
  then.add("/a", "").presence = Presence::hidden;
  now.add("/a", "");
  now.add("/a/b", "");
  now.add("/a/b/c", "");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(plan.steps.empty());
  CHECK(plan.count(Reason::unreadable) == 1);
}

TEST_CASE("a new node that is hidden stays, for it may be ephemeral") {
  Tree then, now;
  then.add("/a", "");
  now.add("/a", "");
  now.add("/a/lock", "").presence = Presence::hidden;
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(plan.steps.empty());
  CHECK(plan.count(Reason::unreadable) == 1);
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
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(plan.steps.empty());
  CHECK(plan.counters.empty());
  CHECK(plan.skipped.size() == 1);
}

TEST_CASE("a node that a restore has left closed is opened, unless its ACL was set since") {
  Tree then, now;
  then.add("/queue", "");
  NodeVersion& closed = now.add("/queue", "");
  closed.acl = closed_acl(closed.acl, {{0, "ip", "10.0.0.1"}});
  for (const bool missing_only : {false, true}) {
    CHECK(texts_of(plan_undo(then.tree, now.tree, "/queue", {missing_only})) ==
          std::vector<std::string>{"~ /queue (an earlier restore has left it closed)"});
  }
  closed.stat.aversion = 1;
  CHECK(plan_undo(then.tree, now.tree, "/queue", {.missing_only = true}).steps.empty());
}

TEST_CASE("a persistent node at the path of a former ephemeral node is deleted") {
  Tree then, now;
  then.add("/a", "");
  then.add("/a/leader", "").stat.ephemeral_owner = 0x1000;
  now.add("/a", "");
  now.add("/a/leader", "");
  CHECK(texts_of(plan_undo(then.tree, now.tree, "/a")) ==
        std::vector<std::string>{"- /a/leader (created since)"});
}

TEST_CASE("a new node that contains an ephemeral node stays and is reported") {
  Tree then, now;
  then.add("/a", "");
  now.add("/a", "");
  now.add("/a/locks", "");
  now.add("/a/locks/held", "").stat.ephemeral_owner = 0x1000;
  now.add("/a/locks/note", "");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(texts_of(plan) == std::vector<std::string>{"- /a/locks/note (created since)"});
  REQUIRE(plan.skipped.size() == 1);
  CHECK(skip_text(plan.skipped[0]).starts_with("/a/locks is not deleted"));
}

TEST_CASE("a node of another type is replaced with its subtree, unless a session has a node there") {
  Tree then, now;
  then.add("/a", "").owner = ttl_owner(5000);
  then.add("/a/b", "");
  now.add("/a", "");
  now.add("/a/b", "");
  CHECK(texts_of(plan_undo(then.tree, now.tree, "/a")) ==
        std::vector<std::string>{"~ /a (deleted and created again as a node with a TTL of 5000 ms)",
                                 "~ /a/b (deleted and created again with its parent)"});
  CHECK(plan_undo(then.tree, now.tree, "/a", {.missing_only = true}).steps.empty());
  now.add("/a/b/lock", "").stat.ephemeral_owner = 0x1000;
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(plan.steps.empty());
  CHECK(plan.count(Reason::other_type) == 1);
}

TEST_CASE("an empty container comes back in a state in which the server does not delete it") {
  Tree then, now;
  NodeVersion& old = then.add("/a", "");
  old.owner = kContainerOwner;
  old.creations = 1;
  SECTION("it is gone") {}
  SECTION("it has a child now") {
    NodeVersion& present = now.add("/a", "");
    present.owner = kContainerOwner;
    present.stat.num_children = 1;
    now.add("/a/b", "");
  }
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(plan.count(Kind::create) + plan.count(Kind::replace) == 1);
  CHECK(plan.counters.empty());
}

TEST_CASE("a node that an interrupted restore has created empty gets its data, also with --missing") {
  Tree then, now;
  then.add("/a", "large");
  NodeVersion& empty = now.add("/a", "");
  empty.acl = closed_acl(empty.acl, {{0, "ip", "10.0.0.1"}}, true);
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a", {.missing_only = true});
  REQUIRE(plan.steps.size() == 1);
  CHECK(plan.steps[0].sets_data);
  CHECK(plan.steps[0].is_closed);
}

TEST_CASE("a purged value is reported, and the children of its node are restored") {
  Tree then, now;
  NodeVersion& secret = then.add("/a", "");
  secret.presence = Presence::hidden;
  secret.purged = true;
  then.add("/a/b", "");
  CHECK(plan_undo(then.tree, now.tree, "/a").steps.empty());
  now.add("/a", "new");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/a");
  CHECK(texts_of(plan) == std::vector<std::string>{"+ /a/b"});
  CHECK(plan.count(Reason::purged) == 1);
}

TEST_CASE("below a chroot, a node named zookeeper is restored like any other") {
  Tree then, now;
  then.add("/", "");
  then.add("/zookeeper", "");
  now.add("/", "");
  CHECK(plan_undo(then.tree, now.tree, "/", {.has_chroot = true}).count(Kind::create) == 1);
}

TEST_CASE("a parent that is made anew goes on with its numbers") {
  Tree then, now;
  then.add("/queue", "").creations = 41;
  then.add("/queue/n0000000040", "");
  const UndoPlan plan = plan_undo(then.tree, now.tree, "/queue");
  REQUIRE(plan.counters.size() == 1);
  CHECK(plan.counters[0].path == "/queue");
  CHECK(plan.counters[0].next == 41);
  CHECK(plan.counters[0].missing == 40);  // one is made by the plan itself
  now.add("/queue", "").creations = 60;
  CHECK(plan_undo(then.tree, now.tree, "/queue").counters.empty());
}

}  // namespace
}  // namespace paddock::client::shell
