// StoredTree: what a snapshot file of ZooKeeper's holds, as far as needed to tell how two of them differ: of
// each node its path and hashes of the rest. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/quorum/snapshot_stream.h"

namespace paddock::client::shell {

class StoredTree : private quorum::SnapshotVisitor {
 public:
  // `keeps_nodes` false: it only counts them, and finds out whether the file is whole.
  explicit StoredTree(bool keeps_nodes) : keeps_nodes_(keeps_nodes) {}
  // Keeps nothing, and passes the ACLs and all nodes but etcd's to `reader`, which must outlive it.
  explicit StoredTree(quorum::SnapshotVisitor& reader) : keeps_nodes_(false), reader_(&reader) {}
  StoredTree(const StoredTree&) = delete;
  StoredTree& operator=(const StoredTree&) = delete;

  // The next bytes of the file. Requires: it has met no fault yet.
  Status add(std::string_view bytes);
  Status finish() const;

  uint64_t nodes() const { return count_; }
  // The nodes that a restore would bring back, by path: no ephemerals, and not /zookeeper/config.
  struct Node {
    size_t data = 0;
    size_t acl = 0;
    int64_t owner = 0;  // marks containers and TTL nodes
    friend bool operator==(const Node&, const Node&) = default;
  };
  const std::unordered_map<std::string, Node>& by_path() const { return by_path_; }
  // A hash of the reserved subtree, which holds etcd's keyspace and is not part of by_path(). 0: there is
  // none.
  size_t etcd_hash() const { return etcd_hash_; }

 private:
  Status session(const quorum::SessionTimeout&) override { return ok_status(); }
  Status acl(const quorum::SnapshotAcl& acl) override;
  Status node(const quorum::SnapshotNode& node) override;

  const bool keeps_nodes_;
  quorum::SnapshotVisitor* const reader_ = nullptr;
  quorum::SnapshotParser parser_{*this, INT32_MAX, quorum::SnapshotClosing::nothing};
  std::string head_;
  size_t tail_bytes_ = 0;  // behind the nodes
  uint64_t count_ = 0;
  std::unordered_map<int64_t, size_t> acls_;
  std::unordered_map<std::string, Node> by_path_;
  std::unordered_set<int64_t> reserved_acls_;
  size_t etcd_hash_ = 0;
};

// The changes that a restore of `then` makes to `now`; each sorted.
struct RestoreForecast {
  std::vector<std::string> created;
  std::vector<std::string> changed;
  std::vector<std::string> deleted;
  bool replaces_etcd = false;
  bool is_empty() const { return created.empty() && changed.empty() && deleted.empty() && !replaces_etcd; }
};
RestoreForecast forecast(const StoredTree& then, const StoredTree& now);

}  // namespace paddock::client::shell
