#include "znode/reads/child_lists.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace paddock::znode {
namespace {

// Below it a list is encoded as fast as it is looked up.
constexpr int32_t kManyChildren = 1000;
constexpr size_t kMaxLists = 64;
constexpr size_t kMaxBytes = 32 << 20;
// A stat and small responses may follow a list. Growing the output for them would copy the list again.
constexpr size_t kRoomAfterList = 4096;

// The first names tell the size of a very long list. An output that grew with it would be in memory twice.
void encode_names(const Tree& tree, NodeIndex node, jute::Writer& body, NodeIndex hidden) {
  constexpr size_t kSampledNames = 10'000;
  const size_t start = body.out().size();
  size_t names = 0;
  for (NodeIndex child = tree.first_child(node); child != kNoNode; child = tree.next_sibling(child)) {
    if (child != hidden) body.write_buffer(tree.name(child));
    if (++names != kSampledNames) continue;
    const size_t name_bytes = (body.out().size() - start) / names + 3;  // later numbers have more digits
    body.out().reserve(start + name_bytes * static_cast<size_t>(tree.child_count(node)) + kRoomAfterList);
  }
}

}  // namespace

void ChildLists::append(const Tree& tree, NodeIndex node, jute::Writer& body, NodeIndex hidden,
                        SharedOutput* shared, const OutdatedBytes* outdated) {
  const int32_t count = tree.child_count(node);
  body.write_int(count - (hidden != kNoNode ? 1 : 0));
  if (count < kManyChildren) return encode_names(tree, node, body, hidden);
  const auto list = std::ranges::find(lists_, node, &List::node);
  if (list == lists_.end()) {
    if (lists_.size() == kMaxLists) forget_oldest();
    lists_.emplace_back(node, ++looks_);
    return encode_names(tree, node, body, hidden);
  }
  list->used = ++looks_;
  bytes_ -= list->bytes();
  list->update(tree, hidden);
  if (shared != nullptr && list->names.size() >= kMinSharedBytes && list->bytes() <= kMaxBytes) {
    shared->add(body.out().size(), list->lender.lend(list->names, *outdated));
  } else {
    body.out().reserve(body.out().size() + list->names.size() + kRoomAfterList);
    body.write_raw(list->names);
  }
  if (list->bytes() > kMaxBytes) {
    lists_.erase(list);
    return;
  }
  bytes_ += list->bytes();
  // It was used last, so it is the last to go.
  while (bytes_ > kMaxBytes) forget_oldest();
}

bool ChildLists::is_sharable(const Tree& tree, NodeIndex node) const {
  if (tree.child_count(node) < kManyChildren) return false;
  const auto list = std::ranges::find(lists_, node, &List::node);
  return list != lists_.end() && list->names.size() >= kMinSharedBytes && list->is_current(tree);
}

void ChildLists::clear() {
  lists_.clear();
  bytes_ = 0;
}

void ChildLists::forget_oldest() {
  const auto oldest = std::ranges::min_element(lists_, {}, &List::used);
  bytes_ -= oldest->bytes();
  lists_.erase(oldest);
}

ChildLists::List::~List() {
  const size_t size = names.size();
  if (lender.is_lent()) lender.hand_over(std::move(names), size);
}

bool ChildLists::List::is_current(const Tree& tree) const {
  return !children.empty() && children.size() == static_cast<size_t>(tree.child_count(node)) &&
         !is_gone(tree, children.back()) && tree.next_sibling(children.back().node) == kNoNode;
}

void ChildLists::List::update(const Tree& tree, NodeIndex hidden) {
  if (is_current(tree)) return;
  if (lender.is_lent()) {
    std::string copy;
    copy.reserve(names.size() + kRoomAfterList);
    copy = names;
    const size_t size = names.size();
    lender.hand_over(std::exchange(names, std::move(copy)), size);
  }
  const auto count = static_cast<size_t>(tree.child_count(node));
  for (; !children.empty() && is_gone(tree, children.back()); children.pop_back())
    names.erase(names.size() - children.back().bytes);
  append_new(tree, hidden);
  erase_gone(tree, count);
  // Transactions that are replayed over a fuzzy snapshot can create a child that is not the youngest.
  if (children.size() != count) {
    children.clear();
    names.clear();
    append_new(tree, hidden);
  }
  if (children.size() < children.capacity() / 4) {
    children.shrink_to_fit();
    names.shrink_to_fit();
  }
}

// A removed node can still be read, and has no parent (node_slab.h).
bool ChildLists::List::is_gone(const Tree& tree, const Child& child) const {
  return tree.parent(child.node) != node || tree.persisted(child.node).czxid != child.czxid;
}

// Requires: the last of `children` is not gone.
void ChildLists::List::append_new(const Tree& tree, NodeIndex hidden) {
  jute::Writer writer(names);
  NodeIndex child = children.empty() ? tree.first_child(node) : tree.next_sibling(children.back().node);
  for (; child != kNoNode; child = tree.next_sibling(child)) {
    const size_t before = names.size();
    if (child != hidden) writer.write_buffer(tree.name(child));
    children.push_back({child, static_cast<uint32_t>(names.size() - before), tree.persisted(child).czxid});
  }
}

// Stops as soon as only `remaining` children are left.
void ChildLists::List::erase_gone(const Tree& tree, size_t remaining) {
  auto kept = children.begin();
  auto seen = children.begin();
  size_t kept_bytes = 0;
  size_t seen_bytes = 0;
  for (size_t left = children.size(); left > remaining && seen != children.end(); ++seen) {
    if (is_gone(tree, *seen)) {
      --left;
    } else {
      std::memmove(names.data() + kept_bytes, names.data() + seen_bytes, seen->bytes);
      kept_bytes += seen->bytes;
      *kept++ = *seen;
    }
    seen_bytes += seen->bytes;
  }
  names.erase(kept_bytes, seen_bytes - kept_bytes);
  children.erase(kept, seen);
}

}  // namespace paddock::znode
