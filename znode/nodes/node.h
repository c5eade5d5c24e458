// Node: one znode's cell in the tree's slab. Plain memory: Tree alone gives it meaning.
#pragma once

#include <cstdint>
#include <string_view>

#include "znode/tree.h"

namespace paddock::znode {

struct Node {
  char* blob = nullptr;  // the name, then the data; in the NodeHeap, or a large_blob
  int64_t czxid = 0;
  int64_t mzxid = 0;
  int64_t pzxid = 0;
  int64_t ctime_ms = 0;
  int64_t mtime_ms = 0;
  int32_t version = 0;
  int32_t cversion = 0;
  int32_t aversion = 0;
  uint32_t name_length = 0;
  int32_t data_length = -1;  // -1: null
  uint32_t owner_entry = 0;  // in the OwnerIndex; 0: persistent
  NodeIndex parent = kNoNode;
  NodeIndex last_child = kNoNode;  // this and the next two: siblings.h
  NodeIndex next = kNoNode;
  NodeIndex prev = kNoNode;
  uint32_t child_count : 31 = 0;
  uint32_t is_system : 1 = 0;  // below "/zookeeper/", so not in ZooKeeper's digest
  AclId acl = kOpenAcl;
  uint32_t prefix = 0;     // CRC state after path and data
  uint32_t checksum = 0;   // digest() XOR acl, so that it also protects the ACL's id
  uint32_t path_hash = 0;  // of the whole path
  NodeIndex hash_next = kNoNode;

  std::string_view name() const { return {blob, name_length}; }
  // node_digest as it stands in the tree's sum
  uint32_t digest() const { return checksum ^ acl; }
  void set_acl(AclId id) {
    checksum = digest() ^ id;
    acl = id;
  }
};

static_assert(sizeof(Node) == 112, "the memory promise of tree.h counts on this size");

}  // namespace paddock::znode
