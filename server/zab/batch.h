// take_batch(): hands out a list that is filled again for each batch.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace paddock::zab {

// Leaves `items` empty, with room for as many as it had. A list that grew from nothing would move each
// transaction once more, and take a dozen allocations a batch.
template <class Item>
std::vector<Item> take_batch(std::vector<Item>& items) {
  constexpr size_t kMostReserved = 1024;
  if (items.empty()) return {};
  std::vector<Item> taken = std::exchange(items, {});
  items.reserve(std::min(taken.size(), kMostReserved));
  return taken;
}

}  // namespace paddock::zab
