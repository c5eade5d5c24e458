#include "server/etcd/usage.h"

#include <algorithm>
#include <span>
#include <utility>

#include "server/etcd/index.h"

namespace paddock::etcd {
namespace {

// Reading a name takes two cache misses, and a new prefix an allocation.
constexpr int64_t kUsageUnitsPerKey = 4;

void adopt_prefix(PrefixUsage& parent, PrefixUsage child) {
  parent.keys += child.keys;
  parent.versions += child.versions;
  parent.bytes += child.bytes;
  std::vector<PrefixUsage>& children = parent.children;
  const auto place = std::ranges::find_if(
      children, [&child](const PrefixUsage& other) { return other.bytes < child.bytes; });
  if (place == children.end() && children.size() == UsageScan::kMaxChildren) return;
  children.insert(place, std::move(child));
  if (children.size() > UsageScan::kMaxChildren) children.pop_back();
  // Only the largest can take more than half.
  for (size_t i = 1; i < children.size(); ++i) children[i].children.clear();
}

void drop_details(PrefixUsage& usage, int64_t total_bytes) {
  if (usage.bytes <= total_bytes / 2) usage.children.clear();
  std::erase_if(usage.children, [=](const PrefixUsage& child) { return child.bytes < total_bytes / 100; });
  for (PrefixUsage& child : usage.children) drop_details(child, total_bytes);
}

}  // namespace

bool UsageScan::advance(const Index& index, Budget& budget) {
  const std::string first = std::exchange(next_key_, {});
  // At position 0 the tree skips no deleted keys, whose history takes space too.
  const bool is_done = index.keys().for_each({first, kZeroByte}, 0, false, [&](const Key& key) {
    if (counted_versions_ > 0 && key.name() != first) counted_versions_ = 0;
    if (count(key, budget)) return true;
    next_key_ = key.name();
    return false;
  });
  if (!is_done) return false;
  while (open_.size() > 1) close_prefix();
  PrefixUsage& all = open_.front();
  if (unprefixed_.versions > 0) adopt_prefix(all, unprefixed_);
  for (PrefixUsage& child : all.children) drop_details(child, all.bytes);
  return true;
}

// Returns false if the budget ends first. One key can have millions of versions.
bool UsageScan::count(const Key& key, Budget& budget) {
  if (budget.is_spent()) return false;
  PrefixUsage& usage = enter(key.name());
  const auto add = [&usage](const Version& version) {
    ++usage.versions;
    usage.bytes += version.size + Index::kQuotaOverhead;
  };
  const std::span<const Version> older = key.older_versions();
  for (; counted_versions_ < older.size(); ++counted_versions_) {
    if (budget.is_spent()) return false;
    add(older[counted_versions_]);
    budget.spend();
  }
  counted_versions_ = 0;
  add(key.newest());
  usage.keys += key.newest().is_live() ? 1 : 0;
  budget.spend(kUsageUnitsPerKey);
  return true;
}

// Returns the longest prefix of the key.
PrefixUsage& UsageScan::enter(std::string_view name) {
  name = name.substr(0, kMaxPrefixBytes);
  while (!name.starts_with(open_.back().prefix)) close_prefix();
  while (open_.size() <= kMaxDepth) {
    const size_t end = name.find_first_of("/:", std::max<size_t>(open_.back().prefix.size(), 1));
    if (end == std::string_view::npos) break;
    open_.push_back({std::string(name.substr(0, end + 1))});
  }
  return open_.size() > 1 ? open_.back() : unprefixed_;
}

void UsageScan::close_prefix() {
  PrefixUsage closed = std::move(open_.back());
  open_.pop_back();
  adopt_prefix(open_.back(), std::move(closed));
}

}  // namespace paddock::etcd
