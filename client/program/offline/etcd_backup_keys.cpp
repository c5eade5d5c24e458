#include "client/program/offline/etcd_backup_keys.h"

#include <algorithm>
#include <queue>

#include "protocol/base/paths.h"
#include "server/etcd/layout.h"
#include "znode/reserved.h"

namespace paddock::client::tools {

Status BackupKeys::add(std::string_view bytes) {
  const size_t skipped = std::min(bytes.size(), header_bytes_);
  header_bytes_ -= skipped;
  bytes.remove_prefix(skipped);
  if (bytes.empty() || parser_.ended()) return ok_status();
  const auto used = parser_.feed(bytes);
  return used.ok() ? ok_status() : used.fault();
}

Status BackupKeys::acl(const quorum::SnapshotAcl& acl) {
  if (znode::is_reserved_acl(acl.acl)) reserved_acls_.insert(acl.id);
  return ok_status();
}

// A parent comes before its children, so the header is known before the log.
Status BackupKeys::node(const quorum::SnapshotNode& node) {
  if (!reserved_acls_.contains(node.acl_id)) return ok_status();
  const std::string_view path = node.path.view();
  bool is_valid = true;
  if (path == znode::kReservedRoot) {
    const std::optional<etcd::Header> header = etcd::decode_header(node.data.view());
    is_valid = header.has_value();
    if (header) {
      log_path_ = etcd::Paths(header->generation).log() + '/';
      revision_ = std::max(header->revision_floor, header->compact_revision);
    }
  } else if (has_keyspace() && path.starts_with(log_path_) && path.find('/', log_path_.size()) != path.npos) {
    const std::optional<etcd::Position> position = etcd::parse_change(last_component(path));
    is_valid = position && add_change(*position, node.data.view());
  }
  if (is_valid) return ok_status();
  return make_fault("the znode {} is malformed or was written by a later version of Paddock", path);
}

// The changes come in any order.
bool BackupKeys::add_change(int64_t position, std::string_view data) {
  revision_ = std::max(revision_, etcd::revision_of(position));
  if (const std::optional<etcd::KeyValue> kv = etcd::decode_put(data)) {
    if (!kv->key.starts_with(prefix_)) return true;
    Put& newest = puts_[std::string(kv->key)];
    if (newest.position < position) newest = {position, std::string(kv->value), kv->lease};
    return true;
  }
  const std::optional<etcd::Tombstone> tombstone = etcd::decode_tombstone(data);
  if (!tombstone) return false;
  if (tombstone->lease != 0) {
    int64_t& newest = revocations_[tombstone->lease];
    newest = std::max(newest, position);
  } else if (!tombstone->range.is_single() || tombstone->range.key.starts_with(prefix_)) {
    deletions_.push_back({position, std::string(tombstone->range.key), std::string(tombstone->range.end)});
  }
  return true;
}

// One sweep over the keys, with a heap of the deletions that begin at or before the key, the newest on top.
Result<std::deque<EtcdKey>> BackupKeys::finish() {
  if (!parser_.ended()) return make_fault("the snapshot is truncated");
  std::sort(deletions_.begin(), deletions_.end(),
            [](const RangeDeletion& a, const RangeDeletion& b) { return a.key < b.key; });
  std::priority_queue<std::pair<int64_t, size_t>> begun;  // positions and indexes of `deletions_`
  const auto newest_range = [&] {
    const RangeDeletion& deletion = deletions_[begun.top().second];
    return etcd::KeyRange{deletion.key, deletion.end};
  };
  std::deque<EtcdKey> keys;
  for (size_t next = 0; !puts_.empty();) {
    auto entry = puts_.extract(puts_.begin());
    Put& put = entry.mapped();
    for (; next < deletions_.size() && deletions_[next].key <= entry.key(); ++next)
      begun.emplace(deletions_[next].position, next);
    while (!begun.empty() && newest_range().ends_before(entry.key())) begun.pop();
    if (!begun.empty() && begun.top().first > put.position) continue;
    const auto revocation = revocations_.find(put.lease);
    if (revocation != revocations_.end() && revocation->second > put.position) continue;
    keys.push_back(
        {std::move(entry.key()), std::move(put.value), put.lease, etcd::revision_of(put.position)});
  }
  return keys;
}

}  // namespace paddock::client::tools
