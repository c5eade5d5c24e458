#include "server/etcd/store.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <span>
#include <utility>
#include <variant>

namespace paddock::etcd {
namespace {

using znode::kNoNode;
using znode::ReservedChange;

constexpr int64_t kUnitsPerLoadedNode = 12;

// The rest of `path` after `folder` and a slash, or nothing.
std::optional<std::string_view> path_below(std::string_view path, std::string_view folder) {
  if (path.size() <= folder.size() || path[folder.size()] != '/' || !path.starts_with(folder)) {
    return std::nullopt;
  }
  return path.substr(folder.size() + 1);
}

// The position in "<bucket>/<name>".
std::optional<Position> position_in_log(std::string_view rest) {
  const size_t slash = rest.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const std::optional<Position> position = parse_change(rest.substr(slash + 1));
  if (!position || parse_bucket(rest.substr(0, slash)) != bucket_of(*position)) return std::nullopt;
  return position;
}

void collect_reserved_changes(const txn::TxnBody& body, std::vector<ReservedChange>& changes) {
  const auto add = [&](ReservedChange::Kind kind, std::string_view path, std::string_view data) {
    if (znode::is_reserved_path(path)) changes.push_back({kind, path, data});
  };
  if (const auto* create = std::get_if<txn::CreateTxn>(&body)) {
    add(ReservedChange::Kind::create, create->path.view(), create->data.view());
  } else if (const auto* set = std::get_if<txn::SetDataTxn>(&body)) {
    add(ReservedChange::Kind::set_data, set->path.view(), set->data.view());
  } else if (const auto* remove = std::get_if<txn::DeleteTxn>(&body)) {
    add(ReservedChange::Kind::remove, remove->path.view(), {});
  } else if (const auto* multi = std::get_if<txn::MultiTxn>(&body)) {
    for (const txn::SubTxn& entry : multi->txns.items) {
      // A record begins with its path, so the entries of ZooKeeper's clients need not be decoded.
      const std::string_view record = entry.data.view();
      if (record.size() < 4 || !record.substr(4).starts_with(znode::kReservedRoot)) continue;
      if (const auto part = txn::decode_sub_txn(entry)) collect_reserved_changes(*part, changes);
    }
  }
}

// The nodes that a sweep removes are old, so each lookup would wait for several cache misses in a row.
void prefetch_nodes(const znode::Tree& tree, std::span<const ReservedChange> changes) {
  std::array<std::string_view, znode::Tree::kPrefetchedPaths> paths;
  const size_t count = std::min(changes.size(), paths.size());
  for (size_t i = 0; i < count; ++i) paths[i] = changes[i].path;
  if (count > 1) tree.prefetch(std::span(paths).first(count));
}

}  // namespace

void Store::open(const znode::State& state) {
  state_ = &state;
  unload(Stage::stale);
}

void Store::close() {
  unload(Stage::closed);
}

int64_t Store::size_bytes() const {
  return index_->size_bytes(header_.compact_revision) +
         static_cast<int64_t>(leases_.all().size() + 1) * Index::kQuotaOverhead;
}

int64_t Store::memory_bytes() const {
  return index_->stored_bytes() + static_cast<int64_t>(leases_.all().size() + 1) * Index::kVersionOverhead;
}

std::optional<std::string_view> Store::data_of(std::string_view path) const {
  const znode::NodeIndex node = state_->tree().find(path);
  if (node == kNoNode) return std::nullopt;
  // A node with an owner could vanish without a transaction that names it. It counts as malformed.
  return state_->tree().owner(node) == 0 ? state_->tree().data(node).view() : std::string_view();
}

// --- Loading

void Store::unload(Stage stage) {
  if (stage_ == Stage::ready) observer_.unloading();
  stage_ = stage;
  problem_.clear();
  index_ = std::make_unique<Index>();
  leases_.clear();
  holds_.clear();
  buckets_ = {};
  listed_ = {};
  created_ = {};
  loaded_ = 0;
  next_lease_ = kNoNode;
}

void Store::fail(std::string_view path) {
  std::string problem = fmt::format(
      "the znode {} is malformed or was written by a later version of Paddock; upgrade this server, or "
      "restore a backup",
      path);
  unload(Stage::broken);
  problem_ = std::move(problem);
}

void Store::begin_load() {
  const znode::Tree& tree = state_->tree();
  stage_ = Stage::loading;
  header_ = {};
  has_root_ = tree.find(znode::kReservedRoot) != kNoNode;
  if (has_root_ && znode::find_reserved_root(tree, state_->acls()) == kNoNode) {
    stage_ = Stage::broken;
    problem_ = fmt::format(
        "a ZooKeeper client has created the znode {}, which the etcd API needs; move or delete it",
        znode::kReservedRoot);
    return;
  }
  if (has_root_) {
    std::optional<Header> header = read_header(*state_);
    if (!header) return fail(znode::kReservedRoot);
    header_ = std::move(*header);
  }
  paths_ = Paths(header_.generation);
  if (const auto leases = tree.find(paths_.leases()); leases != kNoNode)
    next_lease_ = tree.first_child(leases);
  const znode::NodeIndex log = tree.find(paths_.log());
  if (log == kNoNode) return;
  for (auto node = tree.first_child(log); node != kNoNode; node = tree.next_sibling(node)) {
    const std::optional<int64_t> bucket = parse_bucket(tree.name(node));
    if (!bucket) return fail(tree.path(node));
    buckets_.push_back(*bucket);
  }
  std::sort(buckets_.begin(), buckets_.end(), std::greater<>());
}

void Store::load(Budget& budget) {
  // Loading must be faster than new changes arrive, whatever the budget.
  for (size_t owed = 2 * std::exchange(arrived_, 0); stage_ == Stage::loading; owed -= owed > 0 ? 1 : 0) {
    if (budget.is_spent() && owed == 0) return;
    budget.spend(kUnitsPerLoadedNode);
    if (next_lease_ != kNoNode) {
      load_lease();
    } else if (!listed_.empty()) {
      const Position position = listed_.back();
      listed_.pop_back();
      load_change(position);
    } else if (!buckets_.empty()) {
      const int64_t bucket = buckets_.back();
      buckets_.pop_back();
      list_bucket(bucket, budget);
    } else if (!created_.empty()) {
      const Position position = created_.front();
      created_.pop_front();
      load_change(position);
    } else {
      finish_load();
    }
  }
}

// A restore or an import creates the nodes in any order.
void Store::list_bucket(int64_t bucket, Budget& budget) {
  const znode::Tree& tree = state_->tree();
  const znode::NodeIndex folder = tree.find(paths_.bucket(bucket));
  if (folder == kNoNode) return;
  for (auto node = tree.first_child(folder); node != kNoNode; node = tree.next_sibling(node)) {
    const std::optional<Position> position = parse_change(tree.name(node));
    if (!position || bucket_of(*position) != bucket) return fail(tree.path(node));
    listed_.push_back(*position);
  }
  std::sort(listed_.begin(), listed_.end(), std::greater<>());
  budget.spend(2 * static_cast<int64_t>(listed_.size()));
}

void Store::load_change(Position position) {
  if (position <= loaded_) return;  // both listed and created
  loaded_ = position;
  const std::string path = paths_.change(position);
  const std::optional<std::string_view> data = data_of(path);
  if (data && !index_->add(position, *data)) fail(path);
}

void Store::load_lease() {
  const znode::Tree& tree = state_->tree();
  const std::optional<int64_t> id = parse_lease(tree.name(next_lease_));
  const std::optional<LeaseRecord> record = decode_lease(tree.data(next_lease_).view());
  if (!id || !record || tree.owner(next_lease_) != 0) return fail(tree.path(next_lease_));
  leases_.set(*id, *record);
  next_lease_ = tree.next_sibling(next_lease_);
}

void Store::finish_load() {
  revision_ = std::max({int64_t{1}, revision_of(loaded_), header_.revision_floor, header_.compact_revision});
  index_->distrust_below(header_.compact_revision);
  listed_ = {};
  stage_ = Stage::ready;
  observer_.loaded();
}

void Store::work(Budget& budget) {
  if (stage_ == Stage::stale) begin_load();
  if (stage_ == Stage::loading) load(budget);
  if (holds_.has_delayed()) continue_delayed_sweep(budget);
  if (has_work() && is_ready()) index_->trim(sweep_revision(), budget);
}

void Store::continue_delayed_sweep(Budget& budget) {
  const auto data_at = [this](Position position) { return data_of(paths_.change(position)); };
  if (!holds_.work(*index_, data_at, budget)) unload(Stage::stale);
}

bool Store::has_work() const {
  if (!is_ready()) return stage_ == Stage::stale || stage_ == Stage::loading;
  return holds_.has_work() || index_->sweep_state(sweep_revision()) == Index::SweepState::needs_trim;
}

// --- Transactions

void Store::before(const txn::Txn& txn) {
  changes_.clear();
  if (stage_ == Stage::closed) return;
  collect_reserved_changes(txn.body, changes_);
  bool is_sweep = false;
  for (size_t i = 0; i < changes_.size(); ++i) {
    const ReservedChange& change = changes_[i];
    if (change.kind == Kind::create || !is_following()) continue;
    if (i % znode::Tree::kPrefetchedPaths == 0)
      prefetch_nodes(state_->tree(), std::span(changes_).subspan(i));
    if (is_ready() && !is_sweep && path_below(change.path, paths_.log())) {
      is_sweep = true;
      observer_.before_sweep();
    }
    if (!prepare(change)) unload(Stage::stale);
  }
}

// Lets go of a node whose data is about to be freed.
bool Store::prepare(const ReservedChange& change) {
  if (next_lease_ != kNoNode && change.kind == Kind::remove &&
      state_->tree().find(change.path) == next_lease_) {
    next_lease_ = state_->tree().next_sibling(next_lease_);
  }
  const std::optional<std::string_view> rest = path_below(change.path, paths_.log());
  const std::optional<Position> position = rest ? position_in_log(*rest) : std::nullopt;
  if (!position || !is_loaded(*position)) return true;
  if (revision_of(*position) >= header_.compact_revision) return false;  // not the sweep
  const std::optional<std::string_view> data = data_of(change.path);
  if (data && holds_.delay(*index_, header_.compact_revision, *position, *data, change.kind == Kind::remove))
    return true;
  if (change.kind == Kind::set_data) return index_->rebind(*position, change.data);
  return data && index_->remove(*position, *data);
}

void Store::applied(const txn::Txn& /*txn*/) {
  if (changes_.empty()) return;
  if (!is_following()) return unload(Stage::stale);
  const Position first = position();
  for (const ReservedChange& change : changes_) {
    if (!follow(change)) return unload(Stage::stale);
  }
  if (!is_ready()) return;
  for (const ReservedChange& change : changes_) {
    if (!path_below(change.path, paths_.auth())) continue;
    observer_.node_changed(change.path,
                           change.kind == Kind::remove ? std::nullopt : std::optional(change.data));
  }
  if (position() == first) return;
  const Index::Log& log = index_->log();
  for (auto change = index_->log_from(first); change != log.end() && change->position < position();
       ++change) {
    observer_.key_changed(*change);
  }
}

// Any node may look like a put. The address tells whether the index refers to it, and not to a copy.
void Store::data_moved(znode::NodeIndex node, const char* old_data) {
  if (!is_following() || !has_root_) return;
  const znode::Tree& tree = state_->tree();
  const std::optional<Position> position = parse_change(tree.name(node));
  if (!position) return;
  const std::string_view data = tree.data(node).view();
  const std::optional<KeyValue> kv = decode_put(data);
  Key* const key = kv ? index_->keys().find(kv->key) : nullptr;
  Version* const version = key != nullptr ? key->put_at(*position) : nullptr;
  if (version != nullptr && version->data == old_data) version->data = data.data();
}

bool Store::follow(const ReservedChange& change) {
  if (const auto rest = path_below(change.path, paths_.log())) return follow_log(change, *rest);
  if (const auto name = path_below(change.path, paths_.leases())) return follow_lease(change, *name);
  if (change.path != znode::kReservedRoot) return true;
  return change.kind == Kind::set_data && follow_header(change.data);
}

bool Store::follow_header(std::string_view data) {
  std::optional<Header> header = decode_header(data);
  if (!header || header->generation != header_.generation) return false;
  if (header->revision_floor != header_.revision_floor) return false;
  if (header->compact_revision < header_.compact_revision) return false;
  if (is_ready() && header->compact_revision > revision_) return false;
  header_ = std::move(*header);
  return true;
}

bool Store::follow_log(const ReservedChange& change, std::string_view name) {
  const std::optional<Position> position = position_in_log(name);
  if (!position) return parse_bucket(name).has_value();
  if (change.kind == Kind::remove) return true;
  if (!is_loaded(*position)) {
    if (change.kind == Kind::create) {
      created_.push_back(*position);
      ++arrived_;
    }
    return true;
  }
  const std::optional<std::string_view> data = data_of(change.path);
  if (!data) return false;
  if (change.kind == Kind::set_data) return holds_.has_copy(*position) || index_->rebind(*position, *data);
  if (!is_ready() || revision_of(*position) < revision_) return false;
  revision_ = revision_of(*position);
  return index_->add(*position, *data);
}

bool Store::follow_lease(const ReservedChange& change, std::string_view name) {
  const std::optional<int64_t> id = parse_lease(name);
  if (!id) return false;
  if (change.kind == Kind::remove) {
    leases_.erase(*id);
    return true;
  }
  const std::optional<LeaseRecord> record = decode_lease(change.data);
  if (record) leases_.set(*id, *record);
  return record.has_value();
}

}  // namespace paddock::etcd
