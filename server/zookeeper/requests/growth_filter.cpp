#include "server/zookeeper/requests/growth_filter.h"

#include <algorithm>
#include <vector>

#include "protocol/client/keeper.h"
#include "protocol/client/multi.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "server/zookeeper/connections/request_summary.h"

namespace paddock::zookeeper {
namespace {

constexpr int64_t kSmallValueBytes = 32;
constexpr int64_t kSmallRecordBytes = 4096;  // of an ephemeral value, a renewal, or a create with its ACL
// Each of the three allowances gets a sixth of the free space.
constexpr int64_t kFreeBytesPerAllowedByte = 6;
constexpr int64_t kMinAllowanceBytes = 1 << 20;
constexpr int64_t kMaxAllowanceBytes = 8 << 20;

// The effect of one write on the size of the tree.
class TreeGrowth {
 public:
  TreeGrowth(const znode::Tree& tree, const std::optional<LockAllowance>& allowance)
      : tree_(tree), allowance_(allowance) {}

  void add(client::OpCode type, std::string_view record) {
    // Every record that matters here begins with a path, and continues with the data if it has any.
    jute::Reader reader(record);
    const std::string_view path = reader.read_buffer().view();
    const znode::NodeIndex node = tree_.find(path);
    if (type == client::OpCode::remove) {
      deletes_ = true;
      // A node must not repay the allowance and also pay for another node.
      if (node == znode::kNoNode || (allowance_ && allowance_->pays_for(path))) return;
      bytes_ -= LockAllowance::kNodeBytes + std::ssize(path) + std::ssize(value_of(node));
    } else if (type == client::OpCode::set_data) {
      add_change(node, reader.read_buffer().view());
    } else if (grows(type, record)) {
      bytes_ += LockAllowance::kNodeBytes + std::ssize(record);
      add_create(type, record, node);
    }
  }

  int64_t bytes() const { return bytes_; }
  const LockAllowance::Amounts& cost() const { return cost_; }
  bool only_makes_garbage() const {
    return replaces_value_ && (!deletes_ || rewritten_bytes_ > kSmallRecordBytes);
  }
  bool is_small() const { return !is_large_ && (deletes_ || !creates_value_); }

 private:
  std::string_view value_of(znode::NodeIndex node) const {
    return node == znode::kNoNode ? std::string_view() : tree_.data(node).view();
  }

  // `node` has the path of the record. A setACL comes here too, and is never small.
  void add_create(client::OpCode type, std::string_view record, znode::NodeIndex node) {
    using client::CreateMode;
    client::CreateRequest create;  // a createTTL begins with the same fields
    jute::Reader reader(record);
    if (type != client::OpCode::set_acl) jute::decode(reader, create);
    is_large_ |= type == client::OpCode::set_acl || !reader.ok() || std::ssize(record) > kSmallRecordBytes;
    const auto mode = static_cast<CreateMode>(create.flags);
    const LockAllowance::Pool pool = creates_ephemeral(type, record) ? LockAllowance::ephemeral
                                     : mode == CreateMode::container ? LockAllowance::container
                                                                     : LockAllowance::persistent;
    const bool is_sequential = mode == CreateMode::persistent_sequential ||
                               mode == CreateMode::ephemeral_sequential ||
                               mode == CreateMode::persistent_sequential_ttl;
    const int64_t value_bytes = std::ssize(create.data.view());
    // Clients create their directories at every start, and expect NodeExists. The create succeeds only after
    // a delete that is in flight.
    if (node != znode::kNoNode && !is_sequential) {
      cost_[pool] += std::max<int64_t>(value_bytes - std::ssize(value_of(node)), 0);
      return;
    }
    cost_[pool] += LockAllowance::kNodeBytes + std::ssize(record);
    if (pool == LockAllowance::ephemeral) return;
    creates_value_ |= value_bytes > 0;
    is_large_ |= value_bytes > kSmallValueBytes;
  }

  // Shrinking earns no credit, because a multi may set the same node many times.
  void add_change(znode::NodeIndex node, std::string_view new_data) {
    const LockAllowance::Pool pool =
        node == znode::kNoNode ? LockAllowance::persistent : LockAllowance::pool_of(tree_.kind(node));
    const bool is_ephemeral = pool == LockAllowance::ephemeral;
    const int64_t old_bytes = std::ssize(value_of(node));
    const int64_t new_bytes = std::ssize(new_data);
    const bool is_small_value = new_bytes <= (is_ephemeral ? kSmallRecordBytes : kSmallValueBytes);
    const bool is_renewal = new_bytes <= kSmallRecordBytes && new_data == value_of(node);
    replaces_value_ |= !is_small_value && !is_renewal;
    // The release of a lock shortens its key, whatever the size of the value.
    if (new_bytes >= old_bytes && !is_renewal) rewritten_bytes_ += old_bytes;
    // The agent's receipt must be able to gain a digit after the allowance is used up.
    if (is_ephemeral && new_bytes <= kSmallValueBytes) return;
    const int64_t growth = std::max<int64_t>(new_bytes - old_bytes, 0);
    bytes_ += growth;
    cost_[pool] += growth;
    is_large_ |= !is_small_value && growth > kSmallValueBytes;
  }

  const znode::Tree& tree_;
  const std::optional<LockAllowance>& allowance_;
  int64_t bytes_ = 0;
  LockAllowance::Amounts cost_{};
  int64_t rewritten_bytes_ = 0;
  bool deletes_ = false;
  bool creates_value_ = false;
  bool is_large_ = false;
  bool replaces_value_ = false;
};

}  // namespace

std::string failed_multi_results(std::string_view multi, ErrorCode refusal) {
  std::vector<client::MultiResult> results;
  bool has_failed = false;
  client::keeper::Operations operations(client::keeper::Operations::Of::multi, multi);
  while (const auto operation = operations.next()) {
    const bool adds_data = grows(operation->type, operation->record);
    const ErrorCode err = has_failed ? ErrorCode::runtime_inconsistency : adds_data ? refusal : ErrorCode::ok;
    has_failed |= adds_data;
    results.push_back({client::OpCode::error, client::ErrorResponse{static_cast<int32_t>(err)}});
  }
  std::string body;
  jute::Writer writer(body);
  if (has_failed && operations.is_complete()) client::encode_multi_results(writer, results);
  return body;
}

bool GrowthFilter::admits(SessionId session, Xid xid, client::OpCode type, std::string_view body) {
  if (!grows(type, body)) return true;
  TreeGrowth growth(state_.tree(), allowance_);
  if (type == client::OpCode::multi || type == client::keeper::kExtendedMulti) {
    client::keeper::Operations operations(client::keeper::Operations::Of::multi, body);
    while (const auto operation = operations.next()) growth.add(operation->type, operation->record);
    if (!operations.is_complete()) return false;
  } else {
    growth.add(type, body);
  }
  if (growth.only_makes_garbage()) return false;
  if (growth.bytes() <= 0) return true;
  if (!growth.is_small()) return false;
  if (!allowance_) {
    allowance_.emplace(state_, std::clamp(free_disk_bytes_ / kFreeBytesPerAllowedByte, kMinAllowanceBytes,
                                          kMaxAllowanceBytes));
  }
  return allowance_->reserve(session, xid, growth.cost());
}

}  // namespace paddock::zookeeper
