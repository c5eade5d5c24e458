#include "server/zookeeper/connections/response_size.h"

#include <algorithm>

#include "protocol/client/keeper.h"
#include "protocol/jute/reader.h"

namespace paddock::zookeeper {
namespace {

constexpr size_t kHeaderAndStatBytes = 100;

znode::NodeIndex node_asked(const znode::Tree& tree, std::string_view body) {
  return tree.find(jute::Reader(body).read_buffer().view());
}

}  // namespace

size_t ResponseEstimate::bytes_of(client::OpCode type, std::string_view body) {
  using client::OpCode;
  namespace keeper = client::keeper;
  if (type == OpCode::get_data) {
    if (guess_bytes < znode::kMinSharedBytes)
      return kHeaderAndStatBytes + value_bytes(node_asked(tree, body));
    guess_bytes -= znode::kMinSharedBytes;
    return znode::kMinSharedBytes;
  }
  if (type == OpCode::get_children || type == OpCode::get_children2 || type == keeper::kFilteredList ||
      type == keeper::kListWithData)
    return kHeaderAndStatBytes + list_bytes(type, body);
  if (type == OpCode::get_ephemerals) return tree.ephemerals_held(session.value).path_bytes;
  if (type == keeper::kListRecursive)
    return subtree_bytes({std::string(jute::Reader(body).read_buffer().view())});
  if (type != OpCode::multi_read) return 0;
  size_t bytes = 0;
  if (const auto queries = client::decode_subtree_request(body)) {
    for (const client::SubtreeQuery& query : *queries) bytes += subtree_bytes(query);
    return bytes;
  }
  keeper::Operations operations(keeper::Operations::Of::multi_read, body);
  while (const auto operation = operations.next()) bytes += bytes_of(operation->type, operation->record);
  return bytes;
}

size_t ResponseEstimate::value_bytes(znode::NodeIndex node) const {
  const size_t bytes = node == znode::kNoNode ? 0 : tree.data(node).size();
  return bytes < znode::kMinSharedBytes || counts_shared ? bytes : 0;
}

size_t ResponseEstimate::list_bytes(client::OpCode type, std::string_view body) const {
  const znode::NodeIndex node = node_asked(tree, body);
  if (node == znode::kNoNode || tree.child_count(node) == 0) return 0;
  const bool has_data = type == client::keeper::kListWithData;
  if (!has_data && lists.is_sharable(tree, node)) return 0;
  const znode::NodeIndex first = tree.first_child(node);
  const size_t child_bytes =
      sizeof(int32_t) + tree.name(first).size() + (has_data ? kHeaderAndStatBytes + value_bytes(first) : 0);
  return static_cast<size_t>(tree.child_count(node)) * child_bytes;
}

// It follows the first child of each level, and takes its siblings to be alike.
size_t ResponseEstimate::subtree_bytes(const client::SubtreeQuery& query) const {
  constexpr int32_t kMaxLevels = 16;
  znode::NodeIndex node = tree.find(query.path);
  size_t bytes = 0;
  size_t nodes = 1;
  for (int32_t level = 0; node != znode::kNoNode && level <= std::min(query.depth, kMaxLevels); ++level) {
    const size_t data = std::min(tree.data(node).size(), static_cast<size_t>(query.max_data_bytes));
    bytes += nodes * (kHeaderAndStatBytes + query.path.size() + data);
    nodes = std::min(nodes * static_cast<size_t>(tree.child_count(node)), tree.node_count());
    node = tree.first_child(node);
  }
  return bytes;
}

}  // namespace paddock::zookeeper
