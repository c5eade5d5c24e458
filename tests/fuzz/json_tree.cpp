// A tree in JSON. An accepted tree has every parent before its children, and survives being written and read.
#include "client/program/shell/trees/json_tree.h"

#include <set>
#include <tuple>

#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
using namespace paddock::client::shell;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::ignore = parse_json_tree(fuzz::text_of(data, size), {.acls_only = true});
  const auto nodes = parse_json_tree(fuzz::text_of(data, size));
  fuzz::note(nodes);
  if (!nodes.ok()) return 0;
  std::set<std::string> seen;
  Json written = Json::array();
  for (const client::tree::Node& node : *nodes) {
    PADDOCK_CHECK(node.path.empty() || seen.contains(node.path.substr(0, node.path.rfind('/'))),
                  "{} comes before its parent", node.path);
    seen.insert(node.path);
    written.push_back(tree_node_json(node));
  }
  const auto again = parse_json_tree(written.dump());
  PADDOCK_CHECK(again.ok() && *again == *nodes, "a tree of {} nodes changes when it is written",
                nodes->size());
  return 0;
}
