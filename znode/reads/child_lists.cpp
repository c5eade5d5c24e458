#include "znode/reads/child_lists.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <span>
#include <utility>

#include "protocol/base/paths.h"
#include "protocol/jute/endian.h"

namespace paddock::znode {
namespace {

constexpr size_t kTreeBytesPerCachedByte = 4;
constexpr size_t kTreeBytesPerNode = 130;  // beside its path and data
// The List, its slot in the index, and the allocator's headers.
constexpr size_t kListOverheadBytes = 248;
// A stat and small responses may follow a list. Growing the output for them would copy the list again.
constexpr size_t kRoomAfterList = 4096;

size_t listed_count(const Tree& tree, NodeIndex parent, NodeIndex hidden) {
  return static_cast<size_t>(tree.child_count(parent)) - (hidden != kNoNode ? 1 : 0);
}

// The standard containers would double their memory. Every request copies or sends the whole list anyway, so
// more frequent reallocations cost little.
size_t with_slack(size_t size) {
  return size + size / 64;
}

bool fits_closely(size_t size, size_t capacity) {
  return size <= capacity && capacity - size <= size / 8 + 32;
}

size_t encoded_name_bytes(const char* name) {
  return sizeof(int32_t) + static_cast<size_t>(jute::load_int(name));
}

uint32_t hash_of_name(std::string_view name) {
  return static_cast<uint32_t>(HashedPath(name).hash);
}

}  // namespace

// The first names tell the size of a very long list. An output that grew with it would be in memory twice.
void encode_children(const Listing& listing, jute::Writer& body) {
  constexpr size_t kSampledNames = 10'000;
  const Tree& tree = listing.tree;
  const size_t count = listed_count(tree, listing.parent, listing.hidden);
  body.write_int(static_cast<int32_t>(count));
  const size_t start = body.out().size();
  size_t names = 0;
  for (auto child = tree.first_child(listing.parent); child != kNoNode; child = tree.next_sibling(child)) {
    if (child != listing.hidden) body.write_buffer(tree.name(child));
    if (++names != kSampledNames) continue;
    const size_t name_bytes = (body.out().size() - start) / names + 3;  // later numbers have more digits
    body.out().reserve(start + name_bytes * count + kRoomAfterList);
  }
}

void ChildLists::append(const Listing& listing, jute::Writer& body, SharedOutput* shared,
                        const OutdatedBytes* outdated) {
  const size_t count = listed_count(listing.tree, listing.parent, listing.hidden);
  ++requests_;
  if (count < kMinChildren) return encode_children(listing, body);
  const auto found = by_parent_.find(listing.parent);
  if (found == by_parent_.end()) return admit(listing, body);
  const auto list = found->second;
  if (count * list->bytes_per_child > budget(listing.tree)) {
    evict(list);
    return admit(listing, body);
  }
  if (list == next_checked_) ++next_checked_;
  lists_.splice(lists_.end(), lists_, list);
  bytes_ -= list->bytes();
  if (!list->children.empty()) ++hits_;
  update(*list, listing);
  list->deletions = 0;
  bytes_ += list->bytes();

  body.write_int(static_cast<int32_t>(count));
  const bool is_long = list->names.size() >= kMinSharedBytes;
  const bool fits = list->bytes() <= budget(listing.tree);
  if (shared != nullptr && is_long && fits) {
    shared->add(body.out().size(), list->lender.lend(list->names, *outdated));
  } else {
    if (is_long) body.out().reserve(body.out().size() + list->names.size() + kRoomAfterList);
    body.write_raw(list->names);
  }
  if (!fits) evict(list);
  evict_excess(listing.tree);
}

bool ChildLists::is_sharable(const Tree& tree, NodeIndex node) const {
  const auto found = by_parent_.find(node);
  return found != by_parent_.end() && found->second->names.size() >= kMinSharedBytes &&
         found->second->is_current(tree);
}

void ChildLists::note_deletion(const Tree& tree, std::string_view path) {
  if (lists_.empty() || !path.starts_with('/')) return;
  const auto found = by_parent_.find(tree.find(parent_path(path)));
  if (found == by_parent_.end()) return;
  List& list = *found->second;
  if (list.deletions < kMaxHints) list.deleted_hashes[list.deletions] = hash_of_name(last_component(path));
  ++list.deletions;
}

void ChildLists::set_limit(const Tree& tree, size_t bytes) {
  limit_bytes_ = bytes;
  evict_obsolete(tree);
  evict_excess(tree);
}

void ChildLists::clear() {
  by_parent_.clear();
  lists_.clear();
  next_checked_ = lists_.end();
  bytes_ = 0;
}

size_t ChildLists::budget(const Tree& tree) const {
  const size_t tree_bytes = static_cast<size_t>(tree.data_bytes()) + kTreeBytesPerNode * tree.node_count();
  return std::min(limit_bytes_, std::max(min_budget_bytes_, tree_bytes / kTreeBytesPerCachedByte));
}

// The first request only leaves an empty entry, so one walk over the tree does not fill the cache.
void ChildLists::admit(const Listing& listing, jute::Writer& body) {
  const size_t count = listed_count(listing.tree, listing.parent, listing.hidden);
  const size_t start = body.out().size();
  encode_children(listing, body);
  encoded_names_ += count;
  const size_t list_bytes = body.out().size() - start + count * sizeof(NodeIndex);
  if (with_slack(list_bytes) + kListOverheadBytes > budget(listing.tree)) return;
  List& list = lists_.emplace_back(listing.parent);
  list.bytes_per_child = list_bytes / count;
  by_parent_.emplace(listing.parent, std::prev(lists_.end()));
  bytes_ += list.bytes();
  evict_excess(listing.tree);
}

void ChildLists::update(List& list, const Listing& listing) {
  const Tree& tree = listing.tree;
  list.hidden = listing.hidden;
  if (list.is_current(tree)) return;
  const size_t count = listed_count(tree, list.parent, list.hidden);
  list.reserve_names(list.names.size());

  size_t kept = list.children.size();
  while (kept > 0 && list.is_deleted(tree, list.children[kept - 1])) --kept;
  if (kept < list.children.size()) {
    size_t kept_bytes = 0;
    for (size_t i = 0; i < kept; ++i) kept_bytes += encoded_name_bytes(list.names.data() + kept_bytes);
    searched_children_ += list.children.size() - kept;
    list.children.resize(kept);
    list.names.resize(kept_bytes);
  }

  std::vector<NodeIndex> added;
  const auto find_added = [&] {
    added.clear();
    for (NodeIndex child = list.first_new(tree); child != kNoNode; child = tree.next_sibling(child)) {
      if (child != list.hidden) added.push_back(child);
    }
  };
  find_added();
  if (kept + added.size() > count) list.erase_marked(mark_deleted(list, tree, kept + added.size() - count));
  // Transactions that are replayed over a fuzzy snapshot can create a child that is not the youngest.
  if (list.children.size() + added.size() != count) {
    list.children.clear();
    list.names.clear();
    find_added();
  }
  append_new(list, listing, added);
}

// Replaces up to `count` deleted children with kNoNode. Returns the position after the last of them.
size_t ChildLists::mark_deleted(List& list, const Tree& tree, size_t count) {
  std::vector<NodeIndex>& children = list.children;
  size_t end = 0;
  const auto check = [&](size_t i) {
    ++searched_children_;
    if (!list.is_deleted(tree, children[i])) return;
    children[i] = kNoNode;
    end = std::max(end, i + 1);
    --count;
  };
  if (count <= list.deletions && list.deletions <= kMaxHints) {
    const std::span<const uint32_t> hashes(list.deleted_hashes.data(), list.deletions);
    const char* name = list.names.data();
    for (size_t i = 0; count > 0 && i < children.size(); ++i) {
      const size_t bytes = encoded_name_bytes(name);
      const uint32_t hash = hash_of_name({name + sizeof(int32_t), bytes - sizeof(int32_t)});
      if (std::find(hashes.begin(), hashes.end(), hash) != hashes.end()) check(i);
      name += bytes;
    }
  }
  for (size_t i = 0; count > 0 && i < children.size(); ++i) {
    if (children[i] != kNoNode) check(i);
  }
  return end;
}

void ChildLists::append_new(List& list, const Listing& listing, const std::vector<NodeIndex>& added) {
  const Tree& tree = listing.tree;
  size_t bytes = list.names.size();
  list.max_czxid = listing.applied.value;
  for (const NodeIndex child : added) {
    bytes += sizeof(int32_t) + tree.name(child).size();
    // The child comes from a fuzzy snapshot, so a node with a lower czxid could get its number. All children
    // then count as deleted, and the next request encodes them again.
    if (tree.persisted(child).czxid > listing.applied.value) list.max_czxid = INT64_MIN;
  }
  list.reserve_names(bytes);
  jute::Writer writer(list.names);
  for (const NodeIndex child : added) writer.write_buffer(tree.name(child));
  encoded_names_ += added.size();

  const size_t count = list.children.size() + added.size();
  if (!fits_closely(count, list.children.capacity())) {
    std::vector<NodeIndex> resized;
    resized.reserve(with_slack(count));
    resized.assign(list.children.begin(), list.children.end());
    list.children = std::move(resized);
  }
  list.children.insert(list.children.end(), added.begin(), added.end());
}

void ChildLists::evict(std::list<List>::iterator list) {
  bytes_ -= list->bytes();
  by_parent_.erase(list->parent);
  if (list == next_checked_) ++next_checked_;
  lists_.erase(list);
}

void ChildLists::evict_excess(const Tree& tree) {
  const size_t max_bytes = budget(tree);
  for (size_t left = kMaxEvictions; left > 0 && bytes_ > max_bytes; --left) evict(lists_.begin());
}

// No request uses these lists again, so they would stay until the cache is full.
void ChildLists::evict_obsolete(const Tree& tree) {
  if (unchecked_ == 0 || next_checked_ == lists_.end()) {
    next_checked_ = lists_.begin();
    unchecked_ = lists_.size();
  }
  for (size_t left = std::min(kMaxChecks, unchecked_); left > 0 && next_checked_ != lists_.end(); --left) {
    --unchecked_;
    const auto list = next_checked_++;
    if (!tree.is_live(list->parent) || static_cast<size_t>(tree.child_count(list->parent)) < kMinChildren)
      evict(list);
  }
}

ChildLists::List::~List() {
  const size_t size = names.size();
  if (lender.is_lent()) lender.hand_over(std::move(names), size);
}

size_t ChildLists::List::bytes() const {
  return kListOverheadBytes + names.capacity() + children.capacity() * sizeof(NodeIndex);
}

bool ChildLists::List::is_current(const Tree& tree) const {
  return !children.empty() && children.size() == listed_count(tree, parent, hidden) &&
         !is_deleted(tree, children.back()) && first_new(tree) == kNoNode;
}

// A deleted node can still be read, and has no parent (node_slab.h).
bool ChildLists::List::is_deleted(const Tree& tree, NodeIndex child) const {
  return tree.parent(child) != parent || tree.persisted(child).czxid > max_czxid;
}

NodeIndex ChildLists::List::first_new(const Tree& tree) const {
  const NodeIndex child = children.empty() ? tree.first_child(parent) : tree.next_sibling(children.back());
  return child != kNoNode && child == hidden ? tree.next_sibling(child) : child;
}

void ChildLists::List::erase_marked(size_t count) {
  size_t kept = 0;
  size_t kept_bytes = 0;
  size_t seen_bytes = 0;
  for (size_t i = 0; i < count; ++i) {
    const size_t bytes = encoded_name_bytes(names.data() + seen_bytes);
    if (children[i] != kNoNode) {
      if (kept != i) std::memmove(names.data() + kept_bytes, names.data() + seen_bytes, bytes);
      kept_bytes += bytes;
      children[kept++] = children[i];
    }
    seen_bytes += bytes;
  }
  names.erase(kept_bytes, seen_bytes - kept_bytes);
  children.erase(children.begin() + static_cast<std::ptrdiff_t>(kept),
                 children.begin() + static_cast<std::ptrdiff_t>(count));
}

void ChildLists::List::reserve_names(size_t size) {
  const bool is_lent = lender.is_lent();
  if (!is_lent && fits_closely(size, names.capacity())) return;
  std::string other;
  other.reserve(with_slack(size));
  other.append(names);
  names.swap(other);
  const size_t lent_bytes = other.size();
  if (is_lent) lender.hand_over(std::move(other), lent_bytes);
}

}  // namespace paddock::znode
