#include "server/replica/restore/restore_plan.h"

#include <algorithm>
#include <utility>

#include "protocol/base/paths.h"
#include "znode/quotas/quota.h"
#include "znode/reserved.h"
#include "znode/writes/txn_size.h"

namespace paddock::replica {
namespace {

using client::OpCode;
using znode::kNoNode;
using znode::kRoot;
using znode::NodeKind;

constexpr std::string_view kZookeeper = "/zookeeper";
constexpr std::string_view kBelowQuotas = "/zookeeper/quota/";
constexpr std::string_view kPlaceholder = "paddock-restore";
constexpr std::string_view kPartialMark = "/paddock-etcd/restoring";
static_assert(znode::is_reserved_path(kPartialMark));
constexpr int kMostRepeats = 3;

// A create raises its parent's number and never lowers it, so one that has wrapped around comes back as the
// last one in front of that.
int32_t reachable(int32_t cversion) {
  return cversion < 0 ? INT32_MAX : cversion;
}

bool has_reserved_root(const znode::State& state) {
  return znode::find_reserved_root(state.tree(), state.acls()) != kNoNode;
}

}  // namespace

bool has_partial_reserved_subtree(const znode::State& state) {
  return has_reserved_root(state) && state.tree().find(kPartialMark) != kNoNode;
}

RestorePlan::RestorePlan(const znode::State& wanted, const znode::State& live,
                         std::optional<std::string> reserved_data, bool skips_reserved)
    : wanted_(wanted),
      live_(live),
      tree_(wanted.tree()),
      zookeeper_(tree_.find(kZookeeper)),
      quota_(tree_.find(znode::kQuotaRoot)),
      config_(tree_.find(znode::kConfigNode)),
      reserved_data_(std::move(reserved_data)),
      keeps_reserved_root_(reserved_data_ && has_reserved_root(live)),
      skips_reserved_(skips_reserved && (has_reserved_root(live) || has_reserved_root(wanted))),
      compared_at_(live.last_applied()) {}

bool RestorePlan::is_given(NodeIndex node) const {
  return node == kRoot || node == zookeeper_ || node == quota_ || node == config_ ||
         (keeps_reserved_root_ && is_reserved_root(node));
}

bool RestorePlan::is_reserved_root(NodeIndex node) const {
  return node != kRoot && tree_.parent(node) == kRoot && tree_.name(node) == znode::kReservedRoot.substr(1);
}

// TTL nodes are known by an owner that looks like a session's, and a snapshot may come from a server that has
// them to one that has not.
bool RestorePlan::lasts(NodeIndex node) const {
  if (skips_reserved_ && is_reserved_root(node)) return false;
  const int64_t owner = tree_.owner(node);
  if (owner == 0) return true;
  const znode::OwnerRules all(true, wanted_.options().emulate_353_ttl);
  return znode::kind_of_owner(owner, all) != NodeKind::ephemeral && !wanted_.has_session(SessionId{owner});
}

bool RestorePlan::has_made_child(NodeIndex node) const {
  for (NodeIndex child = tree_.first_child(node); child != kNoNode; child = tree_.next_sibling(child)) {
    if (is_made(child)) return true;
  }
  return false;
}

bool RestorePlan::is_last_made(NodeIndex node) const {
  for (NodeIndex next = tree_.next_sibling(node); next != kNoNode; next = tree_.next_sibling(next)) {
    if (is_made(next)) return false;
  }
  return true;
}

// In the order in which a parent comes before its children; kNoNode behind the last one.
RestorePlan::NodeIndex RestorePlan::behind(NodeIndex node, bool with_children) const {
  NodeIndex next = with_children ? tree_.first_child(node) : kNoNode;
  while (next == kNoNode && node != kRoot) {
    next = tree_.next_sibling(node);
    node = tree_.parent(node);
  }
  return next;
}

// --- Size check

// `field_bytes`: the path, the data and the ACL of one transaction.
bool RestorePlan::fits(size_t field_bytes) const {
  constexpr size_t kOtherBytes = 128;  // the header, fixed fields, and the placeholder's name and ACL
  return znode::txn_fits(field_bytes + kOtherBytes, live_.options());
}

// The data can travel in a transaction of its own, apart from the ACL.
bool RestorePlan::check_sizes(size_t nodes) {
  for (; nodes > 0 && checked_ != kNoNode && oversized_.empty(); --nodes) {
    const bool is_left_out = checked_ == config_ || !lasts(checked_);
    std::string path = tree_.path(checked_);
    const size_t acl_bytes = wanted_.acls().encoded(tree_.acl(checked_)).size();
    if (!is_left_out && !fits(path.size() + std::max(tree_.data(checked_).size(), acl_bytes)))
      oversized_ = std::move(path);
    checked_ = behind(checked_, !is_left_out);
  }
  return checked_ == kNoNode || !oversized_.empty();
}

// --- Comparison

RestorePlan::Verdict RestorePlan::compare(size_t nodes) {
  if (live_.last_applied() != compared_at_) {
    if (++repeats_ > kMostRepeats) return Verdict::different;
    compared_at_ = live_.last_applied();
    compared_ = kRoot;
    found_ = 0;
  }
  for (; nodes > 0; --nodes) {
    if (const Verdict verdict = compare_one(); verdict != Verdict::open) return verdict;
  }
  return Verdict::open;
}

RestorePlan::Verdict RestorePlan::compare_one() {
  const bool is_left_out = compared_ == config_ || !lasts(compared_);
  if (!is_left_out) {
    if (!is_same(compared_)) return Verdict::different;
    ++found_;
  }
  compared_ = behind(compared_, !is_left_out);
  if (compared_ != kNoNode) return Verdict::open;
  return found_ == live_nodes() ? Verdict::same : Verdict::different;
}

bool RestorePlan::is_same(NodeIndex node) const {
  const znode::Tree& tree = live_.tree();
  const std::string path = tree_.path(node);
  const NodeIndex other = tree.find(path);
  if (other == kNoNode) return false;
  // It counts ephemerals, too, and each server keeps it up to date by itself.
  if (path.starts_with(znode::kQuotaRoot) && last_component(path) == znode::kStatsNode) return true;
  const client::StatPersisted wanted = tree_.persisted(node);
  const client::StatPersisted found = tree.persisted(other);
  const bool has_same_content =
      wanted.version == found.version && wanted.aversion == found.aversion &&
      tree_.data(node) == tree.data(other) &&
      wanted_.acls().encoded(tree_.acl(node)) == live_.acls().encoded(tree.acl(other));
  if (!has_same_content || is_given(node)) return has_same_content;
  return wanted.ctime == found.ctime && wanted.mtime == found.mtime &&
         wanted.ephemeral_owner == found.ephemeral_owner && reachable(wanted.cversion) == found.cversion;
}

// That a restore would leave or make.
size_t RestorePlan::live_nodes() const {
  const znode::Tree& tree = live_.tree();
  const size_t configs = tree.find(znode::kConfigNode) == kNoNode ? 0 : 1;
  return tree.node_count() - tree.ephemeral_count() - configs;
}

// --- Changes

std::vector<RestoreChange> RestorePlan::next(size_t changes, size_t bytes) {
  bytes_ = 0;
  if (stage_ == Stage::preserving) {
    preserve_reserved_root();
    stage_ = Stage::removing;
  }
  if (stage_ == Stage::removing) {
    remove_some(changes);
    if (changes_.empty()) stage_ = Stage::making;
  }
  if (stage_ == Stage::making || stage_ == Stage::making_quotas) make_some(changes, bytes);
  if (stage_ == Stage::done && std::exchange(is_marked_, false))
    add(OpCode::remove, 0, txn::DeleteTxn{kPartialMark});
  return std::exchange(changes_, {});
}

void RestorePlan::preserve_reserved_root() {
  if (!keeps_reserved_root_) return;
  const client::StatPersisted stat = live_.tree().persisted(live_.tree().find(znode::kReservedRoot));
  add(OpCode::set_data, stat.mtime, txn::SetDataTxn{znode::kReservedRoot, *reserved_data_, stat.version});
  mark_partial();
}

void RestorePlan::mark_partial() {
  is_marked_ = true;
  if (!has_partial_reserved_subtree(live_))
    add(OpCode::create, 0, txn::CreateTxn{kPartialMark, "", znode::reserved_acl(), false, 0});
}

// Quotas first, or each removal would be counted.
void RestorePlan::remove_some(size_t changes) {
  for (const std::string_view parent : {znode::kQuotaRoot, kZookeeper, std::string_view("/")})
    remove_below(parent, changes);
  if (keeps_reserved_root_) remove_below(znode::kReservedRoot, changes);
}

// Children before their parents: whoever follows Apache ZooKeeper removes one node at a time.
void RestorePlan::remove_below(std::string_view parent, size_t changes) {
  const znode::Tree& tree = live_.tree();
  const NodeIndex above = tree.find(parent);
  if (above == kNoNode) return;
  const auto deepest = [&](NodeIndex node) {
    while (tree.first_child(node) != kNoNode) node = tree.first_child(node);
    return node;
  };
  for (NodeIndex top = tree.first_child(above); top != kNoNode; top = tree.next_sibling(top)) {
    const std::string path = tree.path(top);
    if (path == kZookeeper || path == znode::kQuotaRoot || path == znode::kConfigNode) continue;
    if (keeps_reserved_root_ && (path == znode::kReservedRoot || path == kPartialMark)) continue;
    if (skips_reserved_ && path == znode::kReservedRoot && has_reserved_root(live_)) continue;
    for (NodeIndex node = deepest(top);;) {
      if (changes_.size() >= changes) return;
      add(OpCode::remove, 0, txn::DeleteTxn{tree.path(node)});
      if (node == top) break;
      const NodeIndex next = tree.next_sibling(node);
      node = next == kNoNode ? tree.parent(node) : deepest(next);
    }
  }
}

// What is below a quota must be there before it: from then on each server counts.
void RestorePlan::make_some(size_t changes, size_t bytes) {
  while (changes_.size() < changes && bytes_ < bytes) {
    const bool makes_quotas = stage_ == Stage::making_quotas;
    const bool is_left_out = at_ == config_ || !lasts(at_);
    if (!is_left_out && !(makes_quotas && at_ == quota_)) make(at_);
    at_ = behind(at_, !is_left_out && (makes_quotas || at_ != quota_));
    // Below the quotas' root the walk ends where it leaves that.
    const bool is_below = at_ != kNoNode && makes_quotas && tree_.path(at_).starts_with(kBelowQuotas);
    if (makes_quotas ? is_below : at_ != kNoNode) continue;
    stage_ = makes_quotas || quota_ == kNoNode ? Stage::done : Stage::making_quotas;
    at_ = quota_;
    if (stage_ == Stage::done) return;
  }
}

void RestorePlan::make(NodeIndex node) {
  const std::string path = tree_.path(node);
  if (keeps_reserved_root_ && is_reserved_root(node)) return;
  if (is_given(node) && live_.tree().find(path) != kNoNode) {
    adjust(node);
    return raise_cversion(node, path);
  }
  const client::StatPersisted stat = tree_.persisted(node);
  const jute::Buffer data = reserved_data_ && is_reserved_root(node) ? *reserved_data_ : tree_.data(node);
  const bool fits_one_txn = fits(path.size() + data.size() + wanted_.acls().encoded(tree_.acl(node)).size());
  const bool was_set = stat.version != 0 || stat.mtime != stat.ctime || !fits_one_txn;
  const jute::Buffer first_data = was_set && !is_reserved_root(node) ? jute::Buffer("") : data;
  const znode::AclView& acl = wanted_.acls().list(tree_.acl(node));
  // The last child brings its parent's number along; 0 leaves it.
  const int32_t parents = is_last_made(node) ? reachable(tree_.persisted(tree_.parent(node)).cversion) : 0;
  if (stat.ephemeral_owner == 0) {
    add(OpCode::create, stat.ctime, txn::CreateTxn{path, first_data, acl, false, parents});
  } else if (stat.ephemeral_owner == znode::kContainerOwner) {
    add(OpCode::create_container, stat.ctime, txn::CreateContainerTxn{path, first_data, acl, parents});
  } else {
    const int64_t ttl_ms = znode::ttl_ms_of_owner(stat.ephemeral_owner);
    add(OpCode::create_ttl, stat.ctime, txn::CreateTtlTxn{path, first_data, acl, parents, ttl_ms});
  }
  if (reserved_data_ && is_reserved_root(node)) mark_partial();
  if (was_set) add(OpCode::set_data, stat.mtime, txn::SetDataTxn{path, data, stat.version});
  if (stat.aversion != 0) add(OpCode::set_acl, stat.mtime, txn::SetAclTxn{path, acl, stat.aversion});
  raise_cversion(node, path);
}

void RestorePlan::adjust(NodeIndex node) {
  if (is_same(node)) return;
  const std::string path = tree_.path(node);
  const client::StatPersisted stat = tree_.persisted(node);
  add(OpCode::set_data, stat.mtime, txn::SetDataTxn{path, tree_.data(node), stat.version});
  add(OpCode::set_acl, stat.mtime, txn::SetAclTxn{path, wanted_.acls().list(tree_.acl(node)), stat.aversion});
}

// The children are gone, or were ephemerals, but their names must not come again.
void RestorePlan::raise_cversion(NodeIndex node, const std::string& path) {
  const client::StatPersisted stat = tree_.persisted(node);
  const int32_t cversion = reachable(stat.cversion);
  if (cversion == 0 || has_made_child(node)) return;
  const std::string child = child_path(path, kPlaceholder);
  const znode::AclView& acl = wanted_.acls().list(znode::kOpenAcl);
  add(OpCode::create, stat.mtime, txn::CreateTxn{child, "", acl, false, cversion});
  add(OpCode::remove, 0, txn::DeleteTxn{child});
}

void RestorePlan::add(client::OpCode type, int64_t time_ms, const txn::TxnBody& body) {
  changes_.push_back({type, time_ms, txn::encode_body(body)});
  bytes_ += changes_.back().record.size();
}

}  // namespace paddock::replica
