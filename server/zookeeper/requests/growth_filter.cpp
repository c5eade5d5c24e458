#include "server/zookeeper/requests/growth_filter.h"

#include <algorithm>

#include "protocol/client/keeper.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "server/zookeeper/connections/request_summary.h"

namespace paddock::zookeeper {
namespace {

constexpr int64_t kStoredNodeBytes = 128;  // beside its path and data
constexpr int64_t kBookkeepingDataBytes = 32;
constexpr int64_t kBookkeepingRecordBytes = 4096;  // of a renewal, or of a create with its ACL
constexpr int64_t kBookkeepingTotalBytes = 1 << 20;

// The effect of one write on the size of the tree.
class TreeGrowth {
 public:
  explicit TreeGrowth(const znode::Tree& tree) : tree_(tree) {}

  void add(client::OpCode type, std::string_view record) {
    // Every record that matters here begins with a path, and continues with the data if it has any.
    jute::Reader reader(record);
    const std::string_view path = reader.read_buffer().view();
    const znode::NodeIndex node = tree_.find(path);
    const std::string_view old_data = node == znode::kNoNode ? std::string_view() : tree_.data(node).view();
    if (type == client::OpCode::remove) {
      deletes_ = true;
      bytes_ -= kStoredNodeBytes + std::ssize(path) + std::ssize(old_data);
    } else if (type == client::OpCode::set_data) {
      const bool is_ephemeral = node != znode::kNoNode && tree_.kind(node) == znode::NodeKind::ephemeral;
      add_change(old_data, reader.read_buffer().view(), is_ephemeral);
    } else if (grows(type, record)) {
      const int64_t data_bytes = std::ssize(reader.read_buffer().view());
      bytes_ += kStoredNodeBytes + std::ssize(record);
      creates_data_ |= data_bytes > 0;
      is_large_ |= data_bytes > kBookkeepingDataBytes || std::ssize(record) > kBookkeepingRecordBytes;
      writes_ephemeral_ |= creates_ephemeral(type, record);
    }
  }

  int64_t bytes() const { return bytes_; }
  bool only_makes_garbage() const {
    return replaces_value_ && (!deletes_ || rewritten_bytes_ > kBookkeepingRecordBytes);
  }
  bool is_bookkeeping() const { return !is_large_ && (deletes_ || (writes_ephemeral_ && !creates_data_)); }

 private:
  // Shrinking earns no credit, because a multi may set the same node many times.
  void add_change(std::string_view old_data, std::string_view new_data, bool is_ephemeral) {
    const int64_t old_bytes = std::ssize(old_data);
    const int64_t new_bytes = std::ssize(new_data);
    const bool is_renewal = new_bytes <= kBookkeepingRecordBytes && new_data == old_data;
    replaces_value_ |= new_bytes > kBookkeepingDataBytes && !is_renewal;
    // The release of a lock shortens its key, whatever the size of the value.
    if (new_bytes >= old_bytes && !is_renewal) rewritten_bytes_ += old_bytes;
    writes_ephemeral_ |= is_ephemeral;
    // A receipt must be able to gain a digit after other clients have used up the allowance.
    if (is_ephemeral && new_bytes <= kBookkeepingDataBytes) return;
    bytes_ += std::max<int64_t>(new_bytes - old_bytes, 0);
    is_large_ |= new_bytes - old_bytes > kBookkeepingDataBytes;
  }

  const znode::Tree& tree_;
  int64_t bytes_ = 0;
  int64_t rewritten_bytes_ = 0;
  bool deletes_ = false;
  bool writes_ephemeral_ = false;
  bool creates_data_ = false;
  bool is_large_ = false;
  bool replaces_value_ = false;
};

}  // namespace

bool GrowthFilter::admits(const znode::Tree& tree, client::OpCode type, std::string_view body) {
  const int64_t tree_bytes = tree.data_bytes() + static_cast<int64_t>(tree.node_count()) * kStoredNodeBytes;
  const int64_t limit = max_tree_bytes_.value_or(tree_bytes + kBookkeepingTotalBytes);
  max_tree_bytes_ = limit;
  if (!grows(type, body)) return true;
  TreeGrowth growth(tree);
  if (type == client::OpCode::multi || type == client::keeper::kExtendedMulti) {
    client::keeper::Operations operations(client::keeper::Operations::Of::multi, body);
    while (const auto operation = operations.next()) growth.add(operation->type, operation->record);
    if (!operations.is_complete()) return false;
  } else {
    growth.add(type, body);
  }
  if (growth.only_makes_garbage()) return false;
  return growth.bytes() <= 0 || (growth.is_bookkeeping() && tree_bytes + growth.bytes() <= limit);
}

}  // namespace paddock::zookeeper
