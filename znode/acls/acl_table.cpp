#include <algorithm>
#include <memory>

#include "protocol/base/check.h"
#include "protocol/jute/codec.h"
#include "znode/acls/acl.h"
#include "znode/digests/crc32.h"
#include "znode/nodes/hash_index.h"

namespace paddock::znode {
namespace {

struct List {
  std::string bytes;
  AclView view;  // into bytes
  uint32_t references = 0;
  uint32_t checksum = 0;
};

// The view has its own copy of the permissions and lengths.
uint32_t list_checksum(const List& list) {
  size_t seed = 0;
  for (const client::Acl& entry : list.view.items)
    seed = seed * 31 + static_cast<uint32_t>(entry.perms) + entry.id.scheme.size() + entry.id.id.size();
  return crc32_of(static_cast<uint32_t>(seed), list.bytes);
}

std::unique_ptr<List> make_list(std::string bytes) {
  auto list = std::make_unique<List>();
  list->bytes = std::move(bytes);
  jute::Reader reader(list->bytes);
  const bool whole = jute::decode(reader, list->view);
  PADDOCK_CHECK(whole, "an encoded ACL list of {} bytes does not decode", list->bytes.size());
  list->checksum = list_checksum(*list);
  return list;
}

}  // namespace

bool is_open_acl(const AclView& acl) {
  return acl.size() == 1 && acl.items[0].perms == client::kPermAll && acl.items[0].id.scheme == "world" &&
         acl.items[0].id.id == "anyone";
}

// On the heap: list() hands out references that outlive a growing table.
struct AclTable::Entry {
  std::unique_ptr<List> list;
  uint32_t hash = 0;  // of its bytes
  uint32_t hash_next = kNoCell;
};

struct AclTable::Index : HashIndex<std::vector<Entry>, &Entry::hash> {
  using HashIndex::HashIndex;
};

AclTable::AclTable() : by_bytes_(std::make_unique<Index>(entries_)) {
  entries_.push_back(Entry{make_list(jute::encoded(AclView{{client::kPermAll, {"world", "anyone"}}}))});
}

AclTable::~AclTable() = default;

AclId AclTable::intern(const AclView& acl) {
  if (is_open_acl(acl)) return kOpenAcl;
  std::string bytes = jute::encoded(acl);
  const uint32_t hash = cell_hash(bytes);
  const AclId known = by_bytes_->find(hash, [&](AclId id) { return entries_[id].list->bytes == bytes; });
  if (known != kNoCell) {
    ++entries_[known].list->references;
    return known;
  }
  AclId id = static_cast<AclId>(entries_.size());
  if (free_.empty()) {
    entries_.emplace_back();
  } else {
    id = free_.back();
    free_.pop_back();
  }
  largest_bytes_ = std::max(largest_bytes_, bytes.size());
  entries_[id].list = make_list(std::move(bytes));
  entries_[id].list->references = 1;
  entries_[id].hash = hash;
  by_bytes_->insert(id);
  return id;
}

void AclTable::add_reference(AclId id) {
  if (id != kOpenAcl) ++entries_[id].list->references;
}

void AclTable::release(AclId id) {
  if (id == kOpenAcl) return;
  List& list = *entries_[id].list;
  PADDOCK_CHECK(list.references > 0, "ACL list {} released too often", id);
  // A corrupt list is not freed, because its pointers may be wrong too.
  if (--list.references > 0 || !is_intact(id)) return;
  by_bytes_->erase(id);
  entries_[id].list.reset();
  free_.push_back(id);
}

size_t AclTable::size() const {
  return by_bytes_->size();
}

bool AclTable::is_intact(AclId id) const {
  const List* const list = id < entries_.size() ? entries_[id].list.get() : nullptr;
  return list != nullptr && list->checksum == list_checksum(*list);
}

bool AclTable::names(const Identity& identity) const {
  const auto is_for_it = [&identity](const client::Acl& entry) {
    return entry.id.id.view() == identity.id && entry.id.scheme.view() == identity.scheme;
  };
  return std::ranges::any_of(entries_, [&is_for_it](const Entry& entry) {
    return entry.list && std::ranges::any_of(entry.list->view.items, is_for_it);
  });
}

size_t AclTable::references(AclId id) const {
  return entries_[id].list->references;
}

const AclView& AclTable::list(AclId id) const {
  return entries_[id].list->view;
}
std::string_view AclTable::encoded(AclId id) const {
  return entries_[id].list->bytes;
}

}  // namespace paddock::znode
