#include "znode/writes/overlay.h"

#include <utility>

#include "protocol/base/check.h"
#include "protocol/base/id_cache.h"
#include "protocol/base/paths.h"
#include "protocol/jute/codec.h"
#include "znode/digests/digest.h"
#include "znode/nodes/tree_walk.h"

namespace paddock::znode {
namespace {

bool is_open(const AclView& acl) {
  return acl.size() == 1 && acl.items[0] == client::Acl{client::kPermAll, {"world", "anyone"}};
}

// For AclDecisions. It differs from every AclId.
uint64_t own_acl_number(uint32_t record) {
  return uint64_t{1} << 32 | record;
}

}  // namespace

Overlay::Overlay(const State& state) : state_(state), index_(records_), quotas_(state) {}

bool Overlay::is_of_closed_session(NodeIndex node) const {
  return !closed_sessions_.empty() && closed_sessions_.contains(state_.tree().owner(node));
}

Overlay::Place Overlay::find(std::string_view path) const {
  Place place;
  place.path_ = path == "/" ? std::string_view() : path;
  const HashedPath hashed(place.path_);
  place.hash_ = hashed.hash;
  place.record_ = index_.find({hashed.hash, hashed.text});
  if (place.record_ == kNoRecord) {
    place.node_ = state_.tree().find(hashed);
    place.exists_ = place.node_ != kNoNode && !is_of_closed_session(place.node_);
  } else {
    place.exists_ = records_[place.record_].exists;
  }
  return place;
}

client::StatPersisted Overlay::stat(const Place& place) const {
  return place.record_ == kNoRecord ? state_.tree().persisted(place.node_) : records_[place.record_].stat;
}

client::Stat Overlay::visible_stat(const Place& place) const {
  if (place.record_ == kNoRecord) return state_.visible_stat(place.node_);
  const Record& record = records_[place.record_];
  const client::StatPersisted& kept = record.stat;
  const Place reserved = place.path_.empty() ? find(kReservedRoot) : Place();
  const bool has_hidden_child = reserved.exists() && is_reserved(reserved);
  return {.czxid = kept.czxid,
          .mzxid = kept.mzxid,
          .ctime = kept.ctime,
          .mtime = kept.mtime,
          .version = kept.version,
          .cversion = static_cast<int32_t>(2U * static_cast<uint32_t>(kept.cversion) -
                                           static_cast<uint32_t>(record.child_count)),
          .aversion = kept.aversion,
          .ephemeral_owner = kind(place) == NodeKind::ephemeral ? kept.ephemeral_owner : 0,
          .data_length = record.data_length,
          .num_children = record.child_count - (has_hidden_child ? 1 : 0),
          .pzxid = kept.pzxid};
}

NodeKind Overlay::kind(const Place& place) const {
  if (place.record_ == kNoRecord) return state_.tree().kind(place.node_);
  return kind_of_owner(records_[place.record_].stat.ephemeral_owner, owner_rules(state_.options()));
}

int32_t Overlay::child_count(const Place& place) const {
  return place.record_ == kNoRecord ? state_.tree().child_count(place.node_)
                                    : records_[place.record_].child_count;
}

int64_t Overlay::data_length(const Place& place) const {
  if (place.record_ != kNoRecord) return records_[place.record_].data_length;
  return static_cast<int64_t>(state_.tree().data(place.node_).size());
}

// Only the reserved ACL stops a super user.
bool Overlay::is_reserved(const Place& place) const {
  static const Identities super_user = {{"super", ""}};
  AclDecisions own;
  return !allows(place, client::kPermAll, super_user, own);
}

bool Overlay::allows(const Place& place, int32_t perms, const Identities& who) const {
  return allows(place, perms, who, decisions_);
}

bool Overlay::allows(const Place& place, int32_t perms, const Identities& who, AclDecisions& known) const {
  const Tree& tree = state_.tree();
  NodeIndex node = place.node_;
  if (place.record_ != kNoRecord) {
    const Record& record = records_[place.record_];
    if (record.acl == AclSource::open) return znode::allows(AclView(), perms, who, state_.options());
    if (record.acl == AclSource::own) {
      return known.remembered(own_acl_number(place.record_), perms, [&] {
        return znode::allows(*jute::decoded<AclView>(record.own_acl), perms, who, state_.options());
      });
    }
    node = tree.find(record.path);
  }
  return known.allows(state_.acls(), tree.acl(node), perms, who, state_.options());
}

// A node with an outstanding child has a record, because its pzxid has changed.
void Overlay::list_children(const Place& place, std::vector<std::string>& paths) {
  const size_t end = paths.size() + static_cast<size_t>(child_count(place));
  const bool uses_index = place.record_ != kNoRecord && paths.size() < end;
  if (uses_index) {
    if (!std::exchange(children_indexed_until_, zxid_)) {
      for (const Change& change : changes_) index_child(change.record, true);
    }
    auto child = created_children_.lower_bound({place.hash_, 0});
    for (; child != created_children_.end() && child->first == place.hash_; ++child) {
      const std::string& path = records_[child->second].path;
      if (std::string_view(path).substr(0, path.rfind('/')) == place.path_) paths.push_back(path);
    }
  }
  const Tree& tree = state_.tree();
  const NodeIndex node = place.record_ == kNoRecord ? place.node_ : tree.find(place.path_);
  NodeIndex child = node == kNoNode ? kNoNode : tree.first_child(node);
  for (; child != kNoNode && paths.size() < end; child = tree.next_sibling(child)) {
    std::string path = std::string(place.path_).append("/").append(tree.name(child));
    const Place found = find(path);
    const bool is_listed = uses_index && found.record_ != kNoRecord && is_created(records_[found.record_]);
    if (found.exists() && !is_listed) paths.push_back(std::move(path));
  }
}

std::vector<std::string> Overlay::ephemerals_of(int64_t session) const {
  std::vector<std::string> paths;
  const Tree& tree = state_.tree();
  for (const NodeIndex node : tree.ephemerals_of(session)) {
    std::string path = tree.path(node);
    const Place place = find(path);
    if (place.exists() && stat(place).ephemeral_owner == session) paths.push_back(std::move(path));
  }
  for (const uint32_t index : new_ephemerals_) {
    const Record& record = records_[index];
    if (record.stat.ephemeral_owner != session) continue;
    const NodeIndex node = tree.find(record.path);
    if (node == kNoNode || tree.owner(node) != session) paths.push_back(record.path);
  }
  return paths;
}

// Walks the tree and corrects the sum by the records, because list_children() would build every path.
ProposedQuotas::Amount Overlay::measure_subtree(std::string_view top) const {
  const Tree& tree = state_.tree();
  ProposedQuotas::Amount sum;
  const auto add_applied = [&](NodeIndex node, int64_t sign) {
    if (node == kNoNode || is_of_closed_session(node)) return;
    sum.count += sign;
    sum.bytes += sign * static_cast<int64_t>(tree.data(node).size());
  };
  if (const NodeIndex root = tree.find(top); root != kNoNode)
    for_each_below(tree, root, [&](NodeIndex node) { add_applied(node, 1); });
  for (const Change& change : changes_) {
    const Record& record = records_[change.record];
    if (record.zxid != change.zxid || !is_at_or_below(record.path, top)) continue;
    add_applied(tree.find(record.path), -1);
    if (!record.exists) continue;
    sum.count += 1;
    sum.bytes += record.data_length;
  }
  return sum;
}

void Overlay::begin(Zxid zxid, bool revocable) {
  digest_ = digest();
  digest_before_ = digest_;
  zxid_ = zxid;
  revocable_ = revocable;
  decisions_.clear();
  undo_.clear();
}

void Overlay::revoke() {
  PADDOCK_CHECK(revocable_, "transaction {:#x} was not begun as revocable", zxid_.value);
  decisions_.clear();
  while (!undo_.empty()) {
    Undo& undo = undo_.back();
    if (undo.before) {
      set_new_ephemeral(undo.record, undo.before->is_new_ephemeral);
      index_child(undo.record, false);
      records_[undo.record] = std::move(*undo.before);
      index_child(undo.record, true);
    } else {
      drop_record(undo.record);
    }
    undo_.pop_back();
    changes_.pop_back();
  }
  digest_ = digest_before_;
  quotas_.revoke(zxid_);
}

void Overlay::create(Place& place, const client::StatPersisted& stat, const jute::Buffer& data,
                     const AclView& acl) {
  Record& record = change(place);
  record.exists = place.exists_ = true;
  record.stat = stat;
  record.child_count = 0;
  record.data_length = static_cast<int32_t>(data.size());
  record.prefix = digest_prefix(record.path, data);
  record.is_new = true;
  assign_acl(record, acl);
  decisions_.forget(own_acl_number(place.record_));
  set_new_ephemeral(place.record_, kind(place) == NodeKind::ephemeral);
  index_child(place.record_, true);
  update_digest(record);
  if (quotas_.is_affected_by(record.path)) {
    quotas_.created(zxid_, record.path, data.view(),
                    [this](std::string_view top) { return measure_subtree(top); });
  }
}

void Overlay::remove(Place& place) {
  Record& record = change(place);
  index_child(place.record_, false);
  record.exists = place.exists_ = false;
  set_new_ephemeral(place.record_, false);
  update_digest(record);
  if (quotas_.is_affected_by(record.path)) quotas_.removed(zxid_, record.path, record.data_length);
}

std::vector<std::string> Overlay::remove_unchanged_ephemerals(int64_t session) {
  const Tree& tree = state_.tree();
  // This function visits every outstanding change, which pays only for a session with more nodes than that.
  if (tree.ephemerals_held(session).nodes <= changes_.size() || closed_sessions_.contains(session))
    return ephemerals_of(session);
  std::vector<std::string> changed_paths;
  boost::unordered_flat_set<NodeIndex> changed_nodes;
  for (const Change& change : changes_) {
    const Record& record = records_[change.record];
    if (record.zxid != change.zxid) continue;  // a later change has the same record
    changed_nodes.insert(tree.find(record.path));
    if (record.exists && record.stat.ephemeral_owner == session) changed_paths.push_back(record.path);
  }
  boost::unordered_flat_set<NodeIndex> parents;
  for (const NodeIndex node : tree.ephemerals_of(session)) {
    if (changed_nodes.contains(node)) continue;
    parents.insert(tree.parent(node));
    digest_ -= tree.digest_of(node);
    if (quotas_.is_counting())
      quotas_.removed(zxid_, tree.path(node), static_cast<int64_t>(tree.data(node).size()));
  }
  for (const NodeIndex parent : parents) {
    const std::string path = tree.path(parent);
    Place place = find(path);
    client::StatPersisted changed = stat(place);
    changed.pzxid = zxid_.value;
    set_stat(place, changed);
  }
  closed_sessions_[session] = zxid_;
  return changed_paths;
}

void Overlay::set_stat(Place& place, const client::StatPersisted& stat) {
  Record& record = change(place);
  record.stat = stat;
  update_digest(record);
}

void Overlay::assign_acl(Record& record, const AclView& acl) {
  record.acl = is_open(acl) ? AclSource::open : AclSource::own;
  record.own_acl.clear();
  if (record.acl == AclSource::own) {
    jute::Writer writer(record.own_acl);
    jute::encode(writer, acl);
  }
}

void Overlay::set_acl(Place& place, const client::StatPersisted& stat, const AclView& acl) {
  set_stat(place, stat);
  assign_acl(change(place), acl);
  decisions_.forget(own_acl_number(place.record_));
}

void Overlay::set_data(Place& place, const client::StatPersisted& stat, const jute::Buffer& data) {
  Record& record = change(place);
  if (quotas_.is_affected_by(record.path))
    quotas_.data_changed(zxid_, record.path, data.view(), record.data_length);
  record.stat = stat;
  record.data_length = static_cast<int32_t>(data.size());
  record.prefix = digest_prefix(record.path, data);
  update_digest(record);
}

void Overlay::add_child_count(Place& place, int32_t difference) {
  change(place).child_count += difference;
}

// The record of a place, made if there is none, and noted as changed by the transaction at hand.
Overlay::Record& Overlay::change(Place& place) {
  const bool is_new = place.record_ == kNoRecord;
  if (!is_new && records_[place.record_].zxid == zxid_) return records_[place.record_];
  if (is_new) {
    place.record_ = add_record(place);
    load(place, records_[place.record_]);
    if (place.exists_) touched_bytes_ += static_cast<size_t>(records_[place.record_].data_length);
  }
  Record& record = records_[place.record_];
  if (revocable_) undo_.push_back(Undo{place.record_, is_new ? std::nullopt : std::optional(record)});
  changes_.push_back(Change{zxid_, place.record_});
  record.zxid = zxid_;
  return record;
}

void Overlay::load(const Place& place, Record& record) const {
  record.exists = place.exists_;
  record.is_new = false;
  record.acl = AclSource::tree;
  record.digest = 0;
  if (!place.exists_) return;
  const Tree& tree = state_.tree();
  record.stat = tree.persisted(place.node_);
  record.child_count = tree.child_count(place.node_);
  record.data_length = static_cast<int32_t>(tree.data(place.node_).size());
  record.prefix = tree.digest_prefix_of(place.node_);
  if (is_digested(record.path)) record.digest = node_digest(record.prefix, record.stat);
  // A transaction that builds on a corrupt stat would carry it to every server.
  if (record.digest != tree.digest_of(place.node_)) state_.verify(place.node_);
}

void Overlay::update_digest(Record& record) {
  const bool counts = record.exists && is_digested(record.path);
  const uint32_t digest = counts ? node_digest(record.prefix, record.stat) : 0;
  digest_ += uint64_t{digest} - record.digest;
  record.digest = digest;
}

void Overlay::set_new_ephemeral(uint32_t index, bool is_new) {
  if (records_[index].is_new_ephemeral == is_new) return;
  records_[index].is_new_ephemeral = is_new;
  if (is_new) {
    new_ephemerals_.insert(index);
  } else {
    new_ephemerals_.erase(index);
  }
}

void Overlay::index_child(uint32_t index, bool is_present) {
  const Record& record = records_[index];
  if (!children_indexed_until_ || !is_created(record)) return;
  const HashedPath parent(std::string_view(record.path).substr(0, record.path.rfind('/')));
  if (is_present) {
    created_children_.emplace(parent.hash, index);
  } else {
    created_children_.erase({parent.hash, index});
  }
}

uint32_t Overlay::add_record(const Place& place) {
  if (free_.empty()) {
    free_.push_back(static_cast<uint32_t>(records_.size()));
    records_.emplace_back();
  }
  const uint32_t index = free_.back();
  free_.pop_back();
  records_[index].path = place.path_;
  records_[index].hash = place.hash_;
  index_.insert(index);
  if (!free_.empty()) prefetch_object(&records_[free_.back()]);
  return index;
}

// The record's strings stay for the next one, but for a giant's.
void Overlay::drop_record(uint32_t index) {
  constexpr size_t kKeptCapacity = 1024;
  Record& record = records_[index];
  set_new_ephemeral(index, false);
  index_child(index, false);
  index_.erase(index);
  if (record.path.capacity() > kKeptCapacity) std::string().swap(record.path);
  if (record.own_acl.capacity() > kKeptCapacity) std::string().swap(record.own_acl);
  free_.push_back(index);
}

void Overlay::applied(Zxid zxid) {
  quotas_.applied(zxid);
  if (children_indexed_until_ && *children_indexed_until_ <= zxid) {
    children_indexed_until_.reset();
    created_children_.clear();
  }
  while (!changes_.empty() && changes_.front().zxid <= zxid) {
    const Change change = changes_.front();
    changes_.pop_front();
    if (records_[change.record].zxid == change.zxid) drop_record(change.record);
  }
  if (!changes_.empty()) prefetch_object(&records_[changes_.front().record]);  // for the next transaction
  if (closed_sessions_.empty()) return;
  boost::unordered::erase_if(closed_sessions_, [zxid](const auto& entry) { return entry.second <= zxid; });
}

void Overlay::reset() {
  quotas_.reset();
  index_.clear();
  records_ = std::vector<Record>();
  free_.clear();
  changes_.clear();
  new_ephemerals_.clear();
  closed_sessions_.clear();
  created_children_.clear();
  children_indexed_until_.reset();
  undo_.clear();
}

}  // namespace paddock::znode
