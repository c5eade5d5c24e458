#include "protocol/config/edit_distance.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

namespace paddock::config {

size_t edit_distance(std::string_view a, std::string_view b, size_t most) {
  if (std::max(a.size(), b.size()) - std::min(a.size(), b.size()) > most) return most + 1;
  // Three rows of the table. No later row has a smaller minimum, so unlike words end after a few rows.
  const size_t width = b.size() + 1;
  std::vector<size_t> cells(3 * width);
  size_t* row = cells.data();
  size_t* above = row + width;
  size_t* second_above = above + width;
  std::iota(row, row + width, size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    row = std::exchange(second_above, std::exchange(above, row));
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t replaced = above[j - 1] + (a[i - 1] != b[j - 1]);
      row[j] = std::min({above[j] + 1, row[j - 1] + 1, replaced});
      const bool exchanged = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (exchanged) row[j] = std::min(row[j], second_above[j - 2] + 1);
    }
    if (*std::min_element(row, row + width) > most) return most + 1;
  }
  return row[b.size()];
}

}  // namespace paddock::config
