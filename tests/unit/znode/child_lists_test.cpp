#include "znode/reads/child_lists.h"

#include <catch2/catch.hpp>
#include <set>

#include "protocol/base/random.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "service.h"

namespace paddock::znode::test {
namespace {

// Nodes with many children, made and removed as State does it: the parent's stat follows.
struct Crowds {
  Tree tree{OwnerRules(false)};
  ChildLists lists{64 << 10};
  int64_t zxid = 0;

  NodeIndex make(const std::string& path, NodeIndex parent = kRoot) {
    client::StatPersisted stat;
    stat.czxid = stat.mzxid = stat.pzxid = ++zxid;
    const NodeIndex node = tree.create(parent, path, {}, AclId{}, stat);
    note_change(parent, 1);
    return node;
  }
  NodeIndex make_crowd(const std::string& path, int children) {
    const NodeIndex node = make(path);
    for (int i = 0; i < children; ++i) make(path + "/child-" + std::to_string(i), node);
    return node;
  }
  std::vector<NodeIndex> make_cached(int directories, int children) {
    std::vector<NodeIndex> nodes;
    for (int i = 0; i < directories; ++i) nodes.push_back(make_crowd("/crowd" + std::to_string(i), children));
    for (int look = 0; look < 2; ++look) {
      for (const NodeIndex node : nodes) listed(node);
    }
    return nodes;
  }
  void remove(NodeIndex node) {
    const NodeIndex parent = tree.parent(node);
    tree.remove(node);
    ++zxid;
    note_change(parent, 0);
  }
  void note_change(NodeIndex parent, int32_t created) {
    client::StatPersisted stat = tree.persisted(parent);
    stat.pzxid = zxid;
    stat.cversion += created;
    tree.set_stat(parent, stat);
  }
  std::string listed(NodeIndex node, NodeIndex hidden = kNoNode) {
    std::string bytes = "before";
    jute::Writer writer(bytes);
    lists.append({tree, node, Zxid{zxid}, hidden}, writer);
    CHECK(bytes.starts_with("before"));
    return bytes.substr(6);
  }
  std::string encoded(NodeIndex node, NodeIndex hidden = kNoNode) const {
    std::string bytes;
    jute::Writer writer(bytes);
    encode_children({tree, node, Zxid{zxid}, hidden}, writer);
    return bytes;
  }
};

}  // namespace

TEST_CASE("a long list is kept when it is asked for again, and is the same") {
  Crowds crowds;
  const NodeIndex node = crowds.make_crowd("/crowd", 1000);
  const std::string right = crowds.encoded(node);
  CHECK(crowds.listed(node) == right);
  CHECK(crowds.lists.bytes() < 300);
  CHECK(crowds.listed(node) == right);
  CHECK(crowds.lists.bytes() >= right.size());
  CHECK(crowds.listed(node) == right);
}

TEST_CASE("a short list is never kept") {
  Crowds crowds;
  const NodeIndex node = crowds.make_crowd("/crowd", ChildLists::kMinChildren - 1);
  for (int i = 0; i < 3; ++i) CHECK(crowds.listed(node) == crowds.encoded(node));
  CHECK(crowds.lists.bytes() == 0);
}

TEST_CASE("a kept list follows a child that comes or goes") {
  Crowds crowds;
  const NodeIndex node = crowds.make_crowd("/crowd", 1500);
  for (int i = 0; i < 20; ++i) {
    const int looks = i % 3;
    for (int look = 0; look <= looks; ++look) CHECK(crowds.listed(node) == crowds.encoded(node));
    if (i % 2 == 0) {
      crowds.make("/crowd/more-" + std::to_string(i), node);
    } else {
      crowds.remove(crowds.tree.first_child(node));
    }
  }
}

TEST_CASE("a kept list follows any changes between two requests") {
  Crowds crowds;
  const NodeIndex node = crowds.make_crowd("/crowd", 1200);
  const NodeIndex other = crowds.make("/other");
  const NodeIndex hidden = GENERATE(false, true) ? crowds.make("/crowd/hidden", node) : kNoNode;
  std::vector<NodeIndex> children;
  for (NodeIndex child = crowds.tree.first_child(node); child != kNoNode && child != hidden;
       child = crowds.tree.next_sibling(child))
    children.push_back(child);
  Random random(7);
  for (int round = 0; round < 200; ++round) {
    // Every fiftieth round replaces all children. The numbers of deleted nodes return in both directories.
    for (size_t left = round % 50 == 49 ? children.size() : random.below(20); left > 0; --left) {
      const size_t places[] = {0, children.size() - 1, random.below(children.size())};
      const auto victim = children.begin() + static_cast<std::ptrdiff_t>(places[random.below(3)]);
      // Hints are right, missing or wrong.
      const NodeIndex hinted = random.one_in(8) ? children[random.below(children.size())] : *victim;
      if (!random.one_in(8)) crowds.lists.note_deletion(crowds.tree, crowds.tree.path(hinted));
      crowds.remove(*victim);
      children.erase(victim);
    }
    for (size_t left = random.below(20); left > 0 || children.size() < 1100; left -= left > 0 ? 1 : 0) {
      const std::string name = std::string(random.below(30), 'x') + std::to_string(crowds.zxid);
      if (random.below(4) == 0) crowds.make("/other/" + name, other);
      children.push_back(crowds.make("/crowd/" + name, node));
    }
    REQUIRE(crowds.listed(node, hidden) == crowds.encoded(node, hidden));
  }
}

TEST_CASE("a kept list gains a child that is not the youngest") {
  Crowds crowds;
  const NodeIndex node = crowds.make_crowd("/crowd", 1000);
  for (int look = 0; look < 2; ++look) crowds.listed(node);
  crowds.zxid = 500;
  crowds.make("/crowd/replayed", node);
  crowds.tree.settle_children();
  CHECK(crowds.listed(node) == crowds.encoded(node));
}

TEST_CASE("a replayed child that takes the number of a deleted one replaces it in the list") {
  Crowds crowds;
  const NodeIndex node = crowds.make_crowd("/crowd", 100);
  crowds.zxid = 50;  // the tree is a fuzzy snapshot
  for (int look = 0; look < 2; ++look) crowds.listed(node);
  const NodeIndex deleted = crowds.tree.first_child(node);
  crowds.remove(deleted);
  REQUIRE(crowds.make("/crowd/replayed", node) == deleted);
  if (GENERATE(false, true)) crowds.tree.settle_children();
  CHECK(crowds.listed(node) == crowds.encoded(node));
  crowds.zxid = 200;
  CHECK(crowds.listed(node) == crowds.encoded(node));
  crowds.tree.settle_children();
  CHECK(crowds.listed(node) == crowds.encoded(node));
}

TEST_CASE("another node of the same number and as many children is another one") {
  Crowds crowds;
  const NodeIndex first = crowds.make_crowd("/first", 1000);
  crowds.listed(first);
  crowds.listed(first);
  while (crowds.tree.child_count(first) > 0) crowds.remove(crowds.tree.first_child(first));
  crowds.remove(first);
  const NodeIndex second = crowds.make_crowd("/second", 1000);
  for (int i = 0; i < 3; ++i) CHECK(crowds.listed(second) == crowds.encoded(second));
}

TEST_CASE("any number of changing directories stay cached, and only new names are encoded") {
  const auto [directories, children] = GENERATE(std::pair(100, 300), std::pair(3000, 20));
  Crowds crowds;
  const std::vector<NodeIndex> nodes = crowds.make_cached(directories, children);
  for (const NodeIndex node : nodes) {
    crowds.remove(crowds.tree.first_child(node));
    crowds.make(crowds.tree.path(node) + "/new", node);
  }
  uint64_t encoded = crowds.lists.encoded_names();
  for (const NodeIndex node : nodes) REQUIRE(crowds.listed(node) == crowds.encoded(node));
  CHECK(crowds.lists.encoded_names() - encoded == nodes.size());
  CHECK(crowds.lists.searched_children() == nodes.size());

  for (const NodeIndex node : nodes) crowds.remove(crowds.tree.find(crowds.tree.path(node) + "/child-10"));
  encoded = crowds.lists.encoded_names();
  for (const NodeIndex node : nodes) REQUIRE(crowds.listed(node) == crowds.encoded(node));
  CHECK(crowds.lists.encoded_names() == encoded);
  CHECK(crowds.lists.searched_children() == (1 + 10) * nodes.size());
}

TEST_CASE("a noted deletion is found without a look at the other children") {
  Crowds crowds;
  const NodeIndex node = crowds.make_cached(1, 1000).front();
  for (int round = 0; round < 20; ++round) {
    for (const int number : {900 - round, 500 + round}) {
      const std::string path = "/crowd0/child-" + std::to_string(number);
      crowds.remove(crowds.tree.find(path));
      crowds.lists.note_deletion(crowds.tree, path);
    }
    REQUIRE(crowds.listed(node) == crowds.encoded(node));
  }
  CHECK(crowds.lists.searched_children() == 40);
}

TEST_CASE("a cached list takes little more than its names while it grows and shrinks") {
  Crowds crowds;
  const NodeIndex node = crowds.make_cached(1, 500).front();
  for (int i = 0; i < 1200; ++i) {
    i < 400 ? void(crowds.make("/crowd0/more-" + std::to_string(i), node))
            : crowds.remove(crowds.tree.first_child(node));
    const size_t bytes = crowds.listed(node).size() + 4 * static_cast<size_t>(crowds.tree.child_count(node));
    REQUIRE(crowds.lists.bytes() <= bytes + bytes / 8 + 450);
  }
}

TEST_CASE("under a limit, the lists that were used last stay") {
  Crowds crowds;
  const std::vector<NodeIndex> nodes = crowds.make_cached(10, 100);
  const size_t bytes_of_one = crowds.lists.bytes() / 10;
  crowds.listed(nodes[0]);
  crowds.lists.set_limit(crowds.tree, 2 * bytes_of_one);
  CHECK(crowds.lists.bytes() == 2 * bytes_of_one);
  const uint64_t encoded = crowds.lists.encoded_names();
  for (const NodeIndex node : {nodes[0], nodes[9]}) CHECK(crowds.listed(node) == crowds.encoded(node));
  CHECK(crowds.lists.encoded_names() == encoded);

  const NodeIndex too_long = crowds.make_crowd("/long", 1000);
  for (int look = 0; look < 3; ++look) CHECK(crowds.listed(too_long) == crowds.encoded(too_long));
  CHECK(crowds.lists.bytes() == 2 * bytes_of_one);
  crowds.lists.clear();
  CHECK(crowds.lists.bytes() == 0);
  CHECK(crowds.listed(nodes[3]) == crowds.encoded(nodes[3]));
}

TEST_CASE("the cache shrinks with the tree") {
  Crowds crowds;
  const std::vector<NodeIndex> nodes = crowds.make_cached(20, 1000);
  REQUIRE(crowds.lists.bytes() > 256 << 10);
  for (const NodeIndex node : nodes) {
    while (crowds.tree.child_count(node) > 20) crowds.remove(crowds.tree.first_child(node));
  }
  crowds.lists.set_limit(crowds.tree, SIZE_MAX);
  CHECK(crowds.lists.bytes() <= 64 << 10);
}

TEST_CASE("the lists of deleted and emptied directories leave a cache that is not full") {
  Crowds crowds;
  const std::vector<NodeIndex> nodes = crowds.make_cached(300, 100);
  const size_t bytes_of_one = crowds.lists.bytes() / 300;
  const uint64_t encoded = crowds.lists.encoded_names();
  const bool is_busy = GENERATE(false, true);
  const auto wait = [&] {
    for (int call = 0; call < 6; ++call) {
      crowds.lists.set_limit(crowds.tree, SIZE_MAX);
      for (size_t i = 0; is_busy && i < 200; ++i)
        REQUIRE(crowds.listed(nodes[i]) == crowds.encoded(nodes[i]));
    }
  };
  wait();
  for (size_t i = 200; i < 300; ++i) {
    while (crowds.tree.child_count(nodes[i]) > 0) crowds.remove(crowds.tree.first_child(nodes[i]));
    if (i % 2 == 0) crowds.remove(nodes[i]);
  }
  wait();
  CHECK(crowds.lists.bytes() == 200 * bytes_of_one);
  CHECK(crowds.lists.encoded_names() == encoded);
}

TEST_CASE("a much lower limit evicts the lists in several steps") {
  Crowds crowds;
  crowds.make_cached(ChildLists::kMaxEvictions + 1, ChildLists::kMinChildren);
  crowds.lists.set_limit(crowds.tree, 0);
  CHECK(crowds.lists.bytes() > 0);
  crowds.lists.set_limit(crowds.tree, 0);
  CHECK(crowds.lists.bytes() == 0);
}

TEST_CASE("getChildren2 gives the list that is, kept or not") {
  Service service;
  const Caller caller = service.connect();
  REQUIRE(service.write(caller, create("/crowd")).err == ErrorCode::ok);
  std::set<std::string> expected;
  for (int i = 0; i < 1100; ++i) {
    REQUIRE(service.write(caller, create("/crowd/" + std::to_string(i))).err == ErrorCode::ok);
    expected.insert(std::to_string(i));
  }
  for (int i = 0; i < 5; ++i) {
    const Answer answer = service.read(caller, look(OpCode::get_children2, "/crowd"));
    const auto response = jute::decoded<client::GetChildren2Response>(answer.body);
    REQUIRE(response);
    std::set<std::string> names;
    for (const jute::Text& name : response->children) names.insert(name.str());
    CHECK(names == expected);
    CHECK(response->stat.num_children == static_cast<int32_t>(expected.size()));
    if (i != 2) continue;
    REQUIRE(service.write(caller, remove("/crowd/7")).err == ErrorCode::ok);
    expected.erase("7");
  }
}

}  // namespace paddock::znode::test
