#include "server/console/name_order.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <string>
#include <vector>

namespace paddock::console {
namespace {

// Counts the pairs that the order does not rank as the list does.
size_t misplaced_pairs(const std::vector<std::string>& names) {
  size_t misplaced = 0;
  for (size_t i = 0; i < names.size(); ++i) {
    for (size_t j = 0; j < names.size(); ++j) {
      if (precedes_numerically(names[i], names[j]) != (i < j)) ++misplaced;
    }
  }
  return misplaced;
}

}  // namespace

TEST_CASE("numbers in names compare by value") {
  CHECK(misplaced_pairs({"-",
                         "0",
                         "00",
                         "1",
                         "02",
                         "2",
                         "02a",
                         "2b",
                         "10",
                         "99999999999999999999",
                         "100000000000000000000",
                         "A",
                         "p",
                         "p-2",
                         "p-2.9",
                         "p-2.10",
                         "p-10",
                         "p-100",
                         "p-101",
                         "p1",
                         "\xc3\xa4"}) == 0);
}

TEST_CASE("the numeric order is total, so pages neither repeat nor omit a name") {
  std::vector<std::string> names = {""};
  for (size_t i = 0; names[i].size() < 4; ++i) {
    for (const char c : {'-', '0', '1', '9', 'a'}) names.push_back(names[i] + c);
  }
  std::ranges::stable_sort(names, precedes_numerically);
  CHECK(misplaced_pairs(names) == 0);
}

}  // namespace paddock::console
