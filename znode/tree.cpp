#include "znode/tree.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <set>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/base/paths.h"
#include "znode/digests/digest.h"
#include "znode/nodes/large_blob.h"
#include "znode/nodes/node_slab.h"
#include "znode/nodes/owner_index.h"
#include "znode/nodes/path_index.h"
#include "znode/nodes/siblings.h"

namespace paddock::znode {
namespace {

uint32_t hash_of(std::string_view path) {
  return static_cast<uint32_t>(HashedPath(path).hash);
}

bool is_high_counter(int32_t cversion) {
  return static_cast<uint32_t>(cversion) >= uint32_t{3} << 29;
}

// Requires: the blob has exactly this room behind the name.
void store_data(Node& node, const jute::Buffer& data) {
  if (data.size() > 0) std::memcpy(node.blob + node.name_length, data.view().data(), data.size());
  node.data_length = data.is_null() ? -1 : static_cast<int32_t>(data.size());
}

jute::Buffer data_of(const Node& node) {
  if (node.data_length < 0) return {};
  return std::string_view(node.blob + node.name_length, static_cast<size_t>(node.data_length));
}

int64_t data_length(const Node& node) {
  return node.data_length < 0 ? 0 : node.data_length;
}

size_t blob_bytes(const Node& node) {
  return node.name_length + static_cast<size_t>(data_length(node));
}

bool is_large_blob(size_t bytes) {
  static_assert(kMinSharedBytes >= NodeHeap::kBlockLimit, "a shared value must not move");
  return bytes >= NodeHeap::kBlockLimit;
}

}  // namespace

struct Tree::Impl {
  explicit Impl(OwnerRules given) : rules(given), index(nodes), siblings(nodes), owners(nodes, given) {}
  ~Impl() {
    for (uint32_t i = 0; i < nodes.end(); ++i) {
      if (is_large_blob(blob_bytes(nodes[i]))) release_blob(nodes[i]);
    }
  }

  const OwnerRules rules;
  NodeHeap heap;
  NodeSlab nodes{heap};
  PathIndex index;  // all but the root
  Siblings siblings;
  OwnerIndex owners;
  uint64_t digest = 0;
  uint64_t system_digest = 0;
  uint64_t negated_sum = 0;  // of the two above: a second copy that reveals their corruption
  int64_t data_bytes = 0;
  std::set<NodeIndex> high_counters;
  std::optional<uint32_t> chunks_to_pack;  // set during a pass of compact()

  char* allocate_blob(NodeIndex node, size_t bytes) {
    return is_large_blob(bytes) ? large_blob::allocate(bytes) : heap.allocate(bytes, {NodeHeap::Use::blob, node});
  }
  void release_blob(const Node& node) {
    const size_t bytes = blob_bytes(node);
    is_large_blob(bytes) ? large_blob::release(node.blob, bytes) : heap.release(node.blob);
  }
  void renew_blob(NodeIndex index, size_t bytes);
  void move_blob(NodeIndex index, const MoveObserver& moved);
  size_t path_length(NodeIndex node) const;
  void write_path(NodeIndex node, std::string& path) const;
  bool has_path(NodeIndex node, std::string_view path) const;
  client::StatPersisted persisted(const Node& node) const;
  void file_under(NodeIndex index, int64_t owner);
  void assign_stat(NodeIndex index, const client::StatPersisted& stat);
  void set_digest(Node& node, uint32_t value) {
    const uint64_t difference = uint64_t{value} - node.digest();
    (node.is_system ? system_digest : digest) += difference;
    negated_sum -= difference;
    node.checksum = value ^ node.acl;
  }
};

// Gives the node a blob of `bytes` that has its name, and whose data may be overwritten.
void Tree::Impl::renew_blob(NodeIndex index, size_t bytes) {
  Node& node = nodes[index];
  const size_t old_bytes = blob_bytes(node);
  if (is_large_blob(old_bytes) && is_large_blob(bytes)) {
    node.blob = large_blob::renew(node.blob, old_bytes, bytes, node.name_length);
    return;
  }
  if (bytes == old_bytes) return;
  if (!is_large_blob(old_bytes) && !is_large_blob(bytes) && NodeHeap::fits(node.blob, bytes)) return;
  char* const blob = allocate_blob(index, bytes);
  std::memcpy(blob, node.blob, node.name_length);
  release_blob(node);
  node.blob = blob;
}

void Tree::Impl::move_blob(NodeIndex index, const MoveObserver& moved) {
  Node& node = nodes[index];
  const char* const old = std::exchange(node.blob, allocate_blob(index, blob_bytes(node)));
  std::memcpy(node.blob, old, blob_bytes(node));
  moved(index, old + node.name_length);
}

// 0 for the root.
size_t Tree::Impl::path_length(NodeIndex node) const {
  size_t length = 0;
  for (; node != kRoot; node = nodes[node].parent) length += nodes[node].name_length + 1;
  return length;
}

// Loops, because a path of a megabyte can have half a million components.
void Tree::Impl::write_path(NodeIndex node, std::string& path) const {
  size_t end = path_length(node);
  path.resize(end);
  for (; node != kRoot; node = nodes[node].parent) {
    const std::string_view name = nodes[node].name();
    end -= name.size();
    std::memcpy(path.data() + end, name.data(), name.size());
    path[--end] = '/';
  }
}

bool Tree::Impl::has_path(NodeIndex node, std::string_view path) const {
  for (; node != kRoot; node = nodes[node].parent) {
    const std::string_view name = nodes[node].name();
    if (path.size() <= name.size() || !path.ends_with(name)) return false;
    path.remove_suffix(name.size());
    if (path.back() != '/') return false;
    path.remove_suffix(1);
  }
  return path.empty();
}

client::StatPersisted Tree::Impl::persisted(const Node& node) const {
  client::StatPersisted stat;
  stat.czxid = node.czxid;
  stat.mzxid = node.mzxid;
  stat.ctime = node.ctime_ms;
  stat.mtime = node.mtime_ms;
  stat.version = node.version;
  stat.cversion = node.cversion;
  stat.aversion = node.aversion;
  stat.ephemeral_owner = owners.owner(node);
  stat.pzxid = node.pzxid;
  return stat;
}

// Nearly all nodes are nobody's, before and after.
void Tree::Impl::file_under(NodeIndex index, int64_t owner) {
  if (owner != owners.owner(nodes[index])) owners.set_owner(index, owner, path_length(index));
}

// Also brings the digest up to date, for which the prefix must be right already.
void Tree::Impl::assign_stat(NodeIndex index, const client::StatPersisted& stat) {
  Node& node = nodes[index];
  node.czxid = stat.czxid;
  node.mzxid = stat.mzxid;
  node.pzxid = stat.pzxid;
  node.ctime_ms = stat.ctime;
  node.mtime_ms = stat.mtime;
  node.version = stat.version;
  if (is_high_counter(node.cversion)) high_counters.erase(index);
  if (is_high_counter(stat.cversion)) high_counters.insert(index);
  node.cversion = stat.cversion;
  node.aversion = stat.aversion;
  file_under(index, stat.ephemeral_owner);
  set_digest(node, node_digest(node.prefix, stat));
}

Tree::Tree(OwnerRules rules) : impl_(std::make_unique<Impl>(rules)) {
  const NodeIndex root = impl_->nodes.allocate();
  PADDOCK_CHECK(root == kRoot, "the root got number {}", root);
  impl_->nodes[root].blob = impl_->allocate_blob(root, 0);
  store_data(impl_->nodes[root], std::string_view());
  impl_->nodes[root].prefix = digest_prefix("", {});
  impl_->assign_stat(root, {});
  impl_->data_bytes = 1;  // ZooKeeper holds the root under "" and under "/"
}

Tree::~Tree() = default;

void Tree::defer_index() {
  PADDOCK_CHECK(impl_->nodes.end() == 1, "{} nodes are there before a tree is loaded", impl_->nodes.end());
  impl_->index.defer();
}

void Tree::index_all() {
  impl_->index.fill(kRoot + 1, impl_->nodes.end());
}

NodeIndex Tree::find_twin() const {
  return impl_->index.find_twin();
}

HashedPath::HashedPath(std::string_view path) : text(path), hash(XXH3_64bits(path.data(), path.size())) {}

NodeIndex Tree::find(const HashedPath& path) const {
  if (path.text.empty() || path.text == "/") return kRoot;
  return impl_->index.find(static_cast<uint32_t>(path.hash),
                           [&](NodeIndex node) { return impl_->has_path(node, path.text); });
}

void Tree::prefetch(std::span<const std::string_view> paths) const {
  std::array<uint32_t, kPrefetchedPaths> hashes{};
  const size_t count = std::min(paths.size(), hashes.size());
  for (size_t i = 0; i < count; ++i) hashes[i] = static_cast<uint32_t>(HashedPath(paths[i]).hash);
  impl_->index.prefetch(std::span(hashes).first(count));
}

NodeIndex Tree::parent(NodeIndex node) const {
  return impl_->nodes[node].parent;
}

std::string Tree::path(NodeIndex node) const {
  if (node == kRoot) return "/";
  std::string path;
  impl_->write_path(node, path);
  return path;
}

std::string_view Tree::name(NodeIndex node) const {
  return impl_->nodes[node].name();
}
NodeContent Tree::content(NodeIndex index) const {
  const Node& node = impl_->nodes[index];
  return {data_of(node), impl_->persisted(node), static_cast<int32_t>(node.child_count), node.acl};
}
jute::Buffer Tree::data(NodeIndex node) const {
  return data_of(impl_->nodes[node]);
}
Bytes Tree::shared_data(NodeIndex index, const OutdatedBytes& outdated) const {
  const Node& node = impl_->nodes[index];
  PADDOCK_CHECK(is_large_blob(blob_bytes(node)), "a value of {} bytes is shared", node.data_length);
  return large_blob::share(node.blob, data_of(node).view(), outdated);
}
client::StatPersisted Tree::persisted(NodeIndex node) const {
  return impl_->persisted(impl_->nodes[node]);
}

client::Stat Tree::stat(NodeIndex index) const {
  const Node& node = impl_->nodes[index];
  client::Stat stat;
  stat.czxid = node.czxid;
  stat.mzxid = node.mzxid;
  stat.ctime = node.ctime_ms;
  stat.mtime = node.mtime_ms;
  stat.version = node.version;
  // A client sees creations plus deletions; kept are creations, and the difference of both is child_count.
  stat.cversion = static_cast<int32_t>(2u * static_cast<uint32_t>(node.cversion) - node.child_count);
  stat.aversion = node.aversion;
  stat.ephemeral_owner = kind(index) == NodeKind::ephemeral ? owner(index) : 0;
  stat.data_length = static_cast<int32_t>(data_length(node));
  stat.num_children = static_cast<int32_t>(node.child_count);
  stat.pzxid = node.pzxid;
  return stat;
}

AclId Tree::acl(NodeIndex node) const {
  return impl_->nodes[node].acl;
}
int32_t Tree::child_count(NodeIndex node) const {
  return static_cast<int32_t>(impl_->nodes[node].child_count);
}
int64_t Tree::owner(NodeIndex node) const {
  return impl_->owners.owner(impl_->nodes[node]);
}
uint32_t Tree::digest_prefix_of(NodeIndex node) const {
  return impl_->nodes[node].prefix;
}
uint32_t Tree::digest_of(NodeIndex index) const {
  const Node& node = impl_->nodes[index];
  return node.is_system ? 0 : node.digest();
}
ChildCounts Tree::child_counts(NodeIndex index) const {
  const Node& node = impl_->nodes[index];
  return {node.cversion, static_cast<int32_t>(node.child_count), node.pzxid};
}
NodeKind Tree::kind(NodeIndex node) const {
  return kind_of_owner(owner(node), impl_->rules);
}
NodeIndex Tree::first_child(NodeIndex node) const {
  return impl_->siblings.first(node);
}
NodeIndex Tree::next_sibling(NodeIndex node) const {
  return impl_->siblings.next(node);
}

NodeIndex Tree::create(NodeIndex parent, std::string_view path, const jute::Buffer& data, AclId acl,
                       const client::StatPersisted& stat) {
  const NodeIndex created = impl_->nodes.allocate();
  Node& node = impl_->nodes[created];
  const std::string_view name = last_component(path);
  node.name_length = static_cast<uint32_t>(name.size());
  node.blob = impl_->allocate_blob(created, name.size() + data.size());
  std::memcpy(node.blob, name.data(), name.size());
  store_data(node, data);
  node.set_acl(acl);
  node.is_system = !is_digested(path);
  node.prefix = digest_prefix(path, data);
  node.path_hash = hash_of(path);
  node.czxid = stat.czxid;  // its place among its siblings
  impl_->siblings.link(parent, created);
  impl_->index.insert(created);
  impl_->assign_stat(created, stat);
  impl_->data_bytes += static_cast<int64_t>(path.size() + data.size());
  return created;
}

void Tree::remove(NodeIndex index) {
  Node& node = impl_->nodes[index];
  PADDOCK_CHECK(index != kRoot && node.child_count == 0, "removing node {} with {} children", index,
                uint32_t{node.child_count});
  impl_->data_bytes -= static_cast<int64_t>(impl_->path_length(index)) + data_length(node);
  impl_->set_digest(node, 0);
  impl_->file_under(index, 0);
  if (is_high_counter(node.cversion)) impl_->high_counters.erase(index);
  impl_->index.erase(index);
  impl_->siblings.unlink(index);
  impl_->release_blob(node);
  impl_->nodes.release(index);
}

void Tree::set_data(NodeIndex index, std::string_view path, const jute::Buffer& data,
                    const client::StatPersisted& stat) {
  Node& node = impl_->nodes[index];
  const int64_t growth = static_cast<int64_t>(data.size()) - data_length(node);
  impl_->renew_blob(index, node.name_length + data.size());
  store_data(node, data);
  impl_->data_bytes += growth;
  node.prefix = digest_prefix(path, data);
  impl_->assign_stat(index, stat);
}

void Tree::set_stat(NodeIndex node, const client::StatPersisted& stat) {
  impl_->assign_stat(node, stat);
}

void Tree::set_acl(NodeIndex node, AclId acl, int32_t aversion) {
  impl_->nodes[node].set_acl(acl);
  client::StatPersisted stat = persisted(node);
  stat.aversion = aversion;
  impl_->assign_stat(node, stat);
}

void Tree::settle_children(Zxid since) {
  impl_->siblings.settle(since.value);
}
void Tree::settle_children() {
  impl_->siblings.settle(Siblings::kAll);
}

uint64_t Tree::digest() const {
  return impl_->digest;
}
uint64_t Tree::system_digest() const {
  return impl_->system_digest;
}
size_t Tree::node_count() const {
  return impl_->index.size() + 1;
}
int64_t Tree::data_bytes() const {
  return impl_->data_bytes;
}
size_t Tree::ephemeral_count() const {
  return impl_->owners.ephemeral_count();
}

size_t Tree::heap_bytes() const {
  return impl_->heap.bytes();
}
size_t Tree::unused_bytes() const {
  return impl_->heap.free_bytes() + impl_->nodes.unused_bytes();
}

// Packing comes first, because it leaves gaps in the heap.
bool Tree::compact(const MoveObserver& moved) {
  constexpr int kChunksPerStep = 64;
  std::optional<uint32_t>& chunks = impl_->chunks_to_pack;
  if (!chunks) chunks = impl_->nodes.chunk_count();
  if (*chunks > 0) {
    for (int i = 0; i < kChunksPerStep && *chunks > 0; ++i) impl_->nodes.pack(--*chunks);
    impl_->heap.begin_compaction();
    return true;
  }
  const bool continues = impl_->heap.compact([&](NodeHeap::Owner owner) {
    owner.use == NodeHeap::Use::blob ? impl_->move_blob(owner.number, moved)
                                     : impl_->nodes.move_chunk(owner.number);
  });
  if (!continues) chunks.reset();
  return continues;
}

NodeIndex Tree::index_end() const {
  return impl_->nodes.end();
}
bool Tree::is_live(NodeIndex node) const {
  return node < index_end() && impl_->nodes[node].blob != nullptr;
}

bool Tree::is_intact(NodeIndex index, std::string_view path) const {
  const Node& node = impl_->nodes[index];
  return node.prefix == digest_prefix(path, data_of(node)) &&
         node.digest() == node_digest(node.prefix, impl_->persisted(node)) &&
         (node.is_system == 0) == is_digested(path);
}

bool Tree::is_linked(NodeIndex node, std::string_view path) const {
  // Counting a million children would stall the server.
  constexpr int32_t kMaxCounted = 4096;
  int32_t count = 0;
  for (auto child = first_child(node); child != kNoNode && count < kMaxCounted; child = next_sibling(child))
    ++count;
  return count == std::min(child_count(node), kMaxCounted) && find(path) == node;
}

bool Tree::has_intact_sums() const {
  return impl_->digest + impl_->system_digest + impl_->negated_sum == 0;
}

std::vector<NodeIndex> Tree::ephemerals_of(int64_t owner) const {
  return impl_->owners.ephemerals_of(owner);
}

EphemeralsHeld Tree::ephemerals_held(int64_t owner) const {
  return impl_->owners.ephemerals_held(owner);
}
std::vector<int64_t> Tree::ephemeral_owners() const {
  return impl_->owners.ephemeral_owners();
}
size_t Tree::reapable_kinds_count() const {
  return impl_->owners.reapable_kinds_count();
}
std::vector<NodeIndex> Tree::reapable_kinds() const {
  return impl_->owners.reapable_kinds();
}
std::vector<NodeIndex> Tree::high_counters() const {
  return {impl_->high_counters.begin(), impl_->high_counters.end()};
}

}  // namespace paddock::znode
