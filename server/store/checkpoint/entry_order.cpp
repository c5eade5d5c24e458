// Paths share long prefixes, which every comparison of two keys would read again. The entries are therefore
// sorted by a few bytes at a time, and only those that are still equal go on to the next bytes.
#include "server/store/checkpoint/entry_order.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "protocol/jute/endian.h"

namespace paddock::store {
namespace {

struct KeyPiece {
  static constexpr size_t kBytes = 7;

  void load_at(size_t offset) {
    const std::string_view rest = entry->key.substr(offset);
    std::array<char, kBytes + 1> padded{};
    const bool is_long = rest.size() > kBytes;
    if (!is_long) rest.copy(padded.data(), kBytes);
    const auto word = static_cast<uint64_t>(jute::load_long(is_long ? rest.data() : padded.data()));
    number = (word & ~uint64_t{0xff}) | std::min(rest.size(), kBytes + 1);
  }
  bool ends_key() const { return (number & 0xff) <= kBytes; }
  friend bool operator<(const KeyPiece& left, const KeyPiece& right) { return left.number < right.number; }

  const znode::Delta::Entry* entry = nullptr;  // null: a later entry has the same key
  // kBytes of the key, then their count, which tells padding from zeros. kBytes + 1 if the key continues.
  uint64_t number = 0;
};

}  // namespace

std::vector<const znode::Delta::Entry*> newest_entries_by_key(const znode::Delta& delta) {
  std::vector<KeyPiece> pieces;
  pieces.reserve(delta.entries.size());
  for (const znode::Delta::Entry& entry : delta.entries) pieces.push_back({&entry});

  std::vector<std::pair<std::span<KeyPiece>, size_t>> unsorted{{pieces, 0}};
  while (!unsorted.empty()) {
    const auto [range, shared_bytes] = unsorted.back();
    unsorted.pop_back();
    for (KeyPiece& piece : range) piece.load_at(shared_bytes);
    if (!std::is_sorted(range.begin(), range.end())) std::stable_sort(range.begin(), range.end());
    for (size_t first = 0, end = 0; first < range.size(); first = end) {
      while (end < range.size() && range[end].number == range[first].number) ++end;
      if (range[first].ends_key()) {
        for (size_t older = first; older + 1 < end; ++older) range[older].entry = nullptr;
      } else if (end - first > 1) {
        unsorted.emplace_back(range.subspan(first, end - first), shared_bytes + KeyPiece::kBytes);
      }
    }
  }

  std::vector<const znode::Delta::Entry*> newest;
  newest.reserve(pieces.size());
  for (const KeyPiece& piece : pieces) {
    if (piece.entry != nullptr) newest.push_back(piece.entry);
  }
  return newest;
}

}  // namespace paddock::store
