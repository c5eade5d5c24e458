// The compaction of a tree, and the values and lists that it shares with responses.
#include <fmt/format.h>

#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/random.h"
#include "znode/reads/child_lists.h"
#include "znode/tree.h"

namespace paddock::znode {
namespace {

NodeIndex add_top_node(Tree& tree, const std::string& path, std::string_view data) {
  client::StatPersisted stat;
  stat.czxid = static_cast<int64_t>(tree.node_count() + tree.index_end());
  return tree.create(kRoot, path, data, kOpenAcl, stat);
}

void compact_fully(Tree& tree) {
  while (tree.compact([](NodeIndex, const char*) {})) continue;
}

OutdatedBytes new_outdated_count() {
  return std::make_shared<std::atomic<size_t>>(0);
}

}  // namespace

TEST_CASE("a compaction frees the memory of scattered deletions, whatever the size of the nodes") {
  const size_t size = GENERATE(0U, 100U, 2000U, 15'000U);
  const size_t count = (size_t{6} << 20) / (size + 150);
  const std::string value(size, 'v');
  Tree tree(false);
  std::vector<NodeIndex> nodes(count);
  for (size_t i = 0; i < count; ++i) nodes[i] = add_top_node(tree, fmt::format("/n{}", i), value);
  const size_t full = tree.heap_bytes();
  for (size_t i = 0; i < count; i += 3) tree.remove(nodes[i]);
  CHECK(tree.heap_bytes() > full / 100 * 98);
  CHECK(tree.unused_bytes() > full / 100 * 32);
  compact_fully(tree);
  CHECK(tree.heap_bytes() < full / 100 * 71);
  for (size_t i = 1; i < count; i += 3) tree.remove(nodes[i]);
  for (size_t i = 2; i < count; i += 3) tree.remove(nodes[i]);
  CHECK(tree.heap_bytes() < 300'000);
}

TEST_CASE("a tree keeps its content, and reports every move, when changes come between compaction steps") {
  struct Expected {
    NodeIndex node = kNoNode;
    std::string value;
    const char* address = nullptr;
  };
  Random random(GENERATE(1U, 2U, 3U));
  Tree tree(false);
  std::map<std::string, Expected> model;
  size_t moves = 0;
  const MoveObserver moved = [&](NodeIndex node, const char* old_data) {
    if (node == kRoot) return;
    Expected& expected = model.at(tree.path(node));
    if (old_data != expected.address) FAIL("a move was not reported");
    expected.address = tree.data(node).view().data();
    ++moves;
  };
  for (uint64_t round = 0; round < 40'000; ++round) {
    const std::string path = fmt::format("/{}", random.below(2000));
    const size_t limits[] = {30, 300, 300, 3000, 20'000};
    std::string value(random.below(limits[random.below(5)]), static_cast<char>('a' + round % 26));
    const bool shrinks = round / 5000 % 2 == 1;
    const auto found = model.find(path);
    if (found != model.end() && random.below(10) < (shrinks ? 9U : 2U)) {
      tree.remove(found->second.node);
      model.erase(found);
    } else if (found != model.end() || !shrinks) {
      const NodeIndex node = found != model.end() ? found->second.node : add_top_node(tree, path, "first");
      tree.set_data(node, path, value, tree.persisted(node));
      // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): only the address is compared
      model[path] = {node, std::move(value), tree.data(node).view().data()};
    }
    if (round % 40 == 0) tree.compact(moved);
    if (round % 2500 != 2499) continue;
    size_t live = 0;
    for (NodeIndex node = 1; node < tree.index_end(); ++node) live += tree.is_live(node) ? 1 : 0;
    REQUIRE(live == model.size());
    for (const auto& [name, expected] : model) {
      const std::string_view data = tree.data(expected.node).view();
      REQUIRE((tree.find(name) == expected.node && tree.is_intact(expected.node, name)));
      REQUIRE((data == expected.value && data.data() == expected.address));
    }
  }
  CHECK(moves > 1000);
}

TEST_CASE("a shared value is kept once after it has changed, until its last response is gone") {
  const OutdatedBytes outdated = new_outdated_count();
  const std::string value(100'000, 'a');
  auto tree = std::make_unique<Tree>(false);
  const NodeIndex node = add_top_node(*tree, "/n", value);
  Bytes first = tree->shared_data(node, outdated);
  Bytes second = tree->shared_data(node, outdated);
  CHECK(first.view().data() == tree->data(node).view().data());
  CHECK(*outdated == 0);
  SECTION("overwritten") {
    const std::string next(GENERATE(0U, 100'000U, 200'000U), 'b');
    tree->set_data(node, "/n", next, {});
    CHECK((tree->data(node).view() == next && tree->name(node) == "n"));
  }
  SECTION("deleted") {
    tree->remove(node);
  }
  SECTION("replaced by a snapshot") {
    tree.reset();
  }
  CHECK(*outdated == value.size() + 1);
  first = {};
  CHECK((second.view() == value));
  second = {};
  CHECK(*outdated == 0);
}

TEST_CASE("a value whose responses are gone is overwritten in place") {
  const OutdatedBytes outdated = new_outdated_count();
  Tree tree(false);
  const NodeIndex node = add_top_node(tree, "/n", std::string(100'000, 'a'));
  const void* const address = tree.shared_data(node, outdated).view().data();
  tree.set_data(node, "/n", std::string(100'000, 'b'), {});
  CHECK(static_cast<const void*>(tree.data(node).view().data()) == address);
  CHECK(*outdated == 0);
}

TEST_CASE("responses share a cached list, and keep it when it changes") {
  const OutdatedBytes outdated = new_outdated_count();
  Tree tree(false);
  for (int i = 0; i < 2000; ++i) add_top_node(tree, fmt::format("/child-{:04}", i), "");
  ChildLists lists;
  std::string body;
  jute::Writer writer(body);
  SharedOutput shared;
  const auto list = [&] {
    const Zxid applied{static_cast<int64_t>(tree.node_count() + tree.index_end())};
    lists.append({tree, kRoot, applied}, writer, &shared, &outdated);
  };
  list();
  const std::string names = body.substr(4);
  list();
  list();
  CHECK(lists.is_sharable(tree, kRoot));
  REQUIRE(shared.parts.size() == 2);
  CHECK(shared.parts[0].second.view().data() == shared.parts[1].second.view().data());

  add_top_node(tree, "/child-2000", "");
  tree.remove(tree.find("/child-0000"));
  CHECK_FALSE(lists.is_sharable(tree, kRoot));
  list();
  CHECK(*outdated == names.size());
  lists.clear();
  CHECK(*outdated == 2 * names.size());
  CHECK((shared.parts[1].second.view() == names));
  CHECK(shared.parts.at(2).second.view().ends_with("child-2000"));
  shared.truncate(0);
  CHECK(shared.bytes + *outdated == 0);
}

}  // namespace paddock::znode
