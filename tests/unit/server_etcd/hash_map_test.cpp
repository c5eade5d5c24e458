#include "server/etcd/hash_map.h"

#include <catch2/catch.hpp>
#include <map>

#include "protocol/base/random.h"

namespace paddock::etcd::testing {

TEST_CASE("a HashMap equals an ordered map under random changes, and its entries do not move") {
  Random random(1);
  HashMap<std::string, int> map;
  std::map<std::string, int> model;
  std::map<std::string, const int*> addresses;
  for (int step = 1; step <= 20'000; ++step) {
    const std::string key(random.below(100), static_cast<char>(random.below(10)));
    const int* const found = map.find(key);
    REQUIRE(found == (model.contains(key) ? addresses.at(key) : nullptr));
    // The map fills and empties in turn.
    if (random.below(50) < (step % 8000 < 4000 ? 40U : 1U)) {
      map[key] += step;
      model[key] += step;
      addresses[key] = map.find(key);
    } else {
      map.erase(key);
      model.erase(key);
    }
    if (step % 500 != 0) continue;
    REQUIRE(map.size() == model.size());
    REQUIRE(std::map<std::string, int>(map.begin(), map.end()) == model);
  }
  map.clear();
  CHECK(map.empty());
  CHECK(map.begin() == map.end());
}

}  // namespace paddock::etcd::testing
