// Identities: what a connection has proved about itself, in the order of the proofs. A client can add tens of
// thousands, so adding or finding one takes constant time.
//
// A copy is independent, and may go to another thread. The result of followed_by() shares its storage with
// the original: both must stay on one thread, and it invalidates the original's iterators and references.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace paddock::znode {

// ("super", ...) may do everything. ("reader", ...) may read everything and change nothing, unless the
// connection is also a super user.
struct Identity {
  std::string scheme;
  std::string id;
  friend bool operator==(const Identity&, const Identity&) = default;
};

class Identities {
 public:
  Identities() = default;
  Identities(std::initializer_list<Identity> all) { insert(end(), all.begin(), all.end()); }
  Identities(const Identities& other) { insert(end(), other.begin(), other.end()); }
  Identities(Identities&& other) noexcept { swap(other); }
  Identities& operator=(Identities other) noexcept {
    swap(other);
    return *this;
  }

  const Identity* begin() const { return storage_ ? storage_->items.data() : nullptr; }
  const Identity* end() const { return begin() + size_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  const Identity& operator[](size_t index) const { return storage_->items[index]; }
  const Identity& front() const { return (*this)[0]; }
  const Identity& back() const { return (*this)[size_ - 1]; }
  // The sum of the lengths of all schemes and ids.
  size_t text_bytes() const { return text_bytes_; }

  bool contains(std::string_view scheme, std::string_view id) const;
  // Whether `accepts` returns true for an identity of this scheme. It visits none of another scheme.
  template <class Predicate>
  bool any_of(std::string_view scheme, const Predicate& accepts) const {
    if (size_ <= kMaxUnindexed) {
      return std::any_of(begin(), end(),
                         [&](const Identity& each) { return each.scheme == scheme && accepts(each); });
    }
    return std::ranges::any_of(positions_of(scheme), [&](uint32_t at) { return accepts((*this)[at]); });
  }

  void push_back(Identity identity);
  // Requires: `position` is end(), and the range is not part of this list.
  void insert(const Identity* position, const Identity* first, const Identity* last);
  // Leaves this list as it is, without copying it.
  Identities followed_by(const Identities& more) const;

  friend bool operator==(const Identities& a, const Identities& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }

 private:
  static constexpr size_t kMaxUnindexed = 16;

  struct Index;
  // It only grows. Each list that shares it consists of its first items.
  struct Storage {
    Storage();
    ~Storage();
    std::vector<Identity> items;
    std::unique_ptr<Index> index;  // with more than kMaxUnindexed items
  };

  std::span<const uint32_t> positions_of(std::string_view scheme) const;
  void swap(Identities& other) noexcept;

  std::shared_ptr<Storage> storage_;
  size_t size_ = 0;
  size_t text_bytes_ = 0;
};

}  // namespace paddock::znode
