#include "protocol/base/id_cache.h"

#include <catch2/catch.hpp>
#include <map>
#include <random>

#include "protocol/base/ids.h"

namespace paddock {

TEST_CASE("an IdCache returns an id's own object or nothing, through collisions, growth and erasure") {
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  std::map<ConnectionId, int> objects;
  IdCache<ConnectionId, int> cache;
  int wrong = 0;
  int hits = 0;
  for (int i = 0; i < 50'000; ++i) {
    const ConnectionId id{random() % 6000};
    if (const int* const cached = cache.find(id)) {
      ++hits;
      wrong += static_cast<int>(!objects.contains(id) || cached != &objects[id]);
    }
    if (random() % 4 == 0) {
      cache.erase(id);
      objects.erase(id);
    } else {
      int* const object = &objects[id];
      cache.insert(id, object, objects.size());
    }
  }
  CHECK(wrong == 0);
  CHECK(hits > 10'000);

  cache.clear();
  CHECK(std::ranges::none_of(objects, [&](const auto& entry) { return cache.find(entry.first) != nullptr; }));
}

}  // namespace paddock
