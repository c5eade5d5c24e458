#include "znode/acls/identities.h"

#include <functional>
#include <map>
#include <unordered_map>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::znode {

struct Identities::Index {
  std::map<std::string, std::vector<uint32_t>, std::less<>> by_scheme;  // positions, ascending
  std::unordered_multimap<size_t, uint32_t> by_id;                      // the hash, and the position
  uint32_t size = 0;
};

Identities::Storage::Storage() = default;
Identities::Storage::~Storage() = default;

bool Identities::contains(std::string_view scheme, std::string_view id) const {
  const auto is_it = [&](const Identity& each) { return each.id == id && each.scheme == scheme; };
  if (size_ <= kMaxUnindexed) return std::any_of(begin(), end(), is_it);
  const auto [first, last] = storage_->index->by_id.equal_range(std::hash<std::string_view>()(id));
  return std::any_of(first, last,
                     [&](const auto& entry) { return entry.second < size_ && is_it((*this)[entry.second]); });
}

std::span<const uint32_t> Identities::positions_of(std::string_view scheme) const {
  const auto found = storage_->index->by_scheme.find(scheme);
  if (found == storage_->index->by_scheme.end()) return {};
  const std::vector<uint32_t>& all = found->second;
  return {all.begin(), std::lower_bound(all.begin(), all.end(), size_)};
}

void Identities::push_back(Identity identity) {
  if (!storage_ || storage_->items.size() != size_) {
    auto own = std::make_shared<Storage>();
    own->items.assign(begin(), end());
    storage_ = std::move(own);
  }
  text_bytes_ += identity.scheme.size() + identity.id.size();
  storage_->items.push_back(std::move(identity));
  if (++size_ <= kMaxUnindexed) return;
  if (!storage_->index) storage_->index = std::make_unique<Index>();
  for (Index& index = *storage_->index; index.size < size_; ++index.size) {
    const Identity& item = (*this)[index.size];
    index.by_scheme[item.scheme].push_back(index.size);
    index.by_id.emplace(std::hash<std::string_view>()(item.id), index.size);
  }
}

void Identities::insert(const Identity* position, const Identity* first, const Identity* last) {
  PADDOCK_CHECK(position == end(), "identities can only be appended");
  for (; first != last; ++first) push_back(*first);
}

Identities Identities::followed_by(const Identities& more) const {
  Identities longer;
  longer.storage_ = storage_;
  longer.size_ = size_;
  longer.text_bytes_ = text_bytes_;
  longer.insert(longer.end(), more.begin(), more.end());
  return longer;
}

void Identities::swap(Identities& other) noexcept {
  storage_.swap(other.storage_);
  std::swap(size_, other.size_);
  std::swap(text_bytes_, other.text_bytes_);
}

}  // namespace paddock::znode
