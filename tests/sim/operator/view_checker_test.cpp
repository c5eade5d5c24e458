#include "tests/sim/operator/view_checker.h"

#include <catch2/catch.hpp>

#include "tests/sim/violation.h"

namespace paddock::sim {
namespace {

struct ThreeWrites {
  ViewChecker checker{"revision"};
  const Item a = write(1), b = write(2), c = write(3);

  Item write(int64_t position) {
    const Item item = checker.begin_write();
    checker.acknowledged(item, position);
    return item;
  }
  std::string read(const Items& items, int64_t position) {
    return rule_broken_by([&] { checker.read(checker.start(), items, position); });
  }
};

}  // namespace

TEST_CASE_METHOD(ThreeWrites, "H6: a write may be missing only until it is acknowledged or read") {
  const Item open = checker.begin_write();
  CHECK(read({a, b}, 3) == "H6");
  CHECK(read({a, b, c}, 3).empty());
  CHECK(read({a, b, c, open}, 4).empty());
  CHECK(read({a, b, c}, 5) == "H6");
}

TEST_CASE_METHOD(ThreeWrites, "H6: during a restore a read has the old or the new contents, never a mix") {
  const Item restored = checker.new_item();
  checker.begin_era({a, restored});
  CHECK(read({a}, 4) == "H6");
  CHECK(read({a, b, c, restored}, 4) == "H6");
  CHECK(read({a, b, c}, 4).empty());
  CHECK(read({a, restored}, 5).empty());
  checker.confirm_era();
  CHECK(read({a, b, c}, 6) == "H6");
}

TEST_CASE_METHOD(ThreeWrites, "H7: a restore neither lowers nor reuses a position") {
  CHECK(read({a, b, c}, 3).empty());
  checker.begin_era({a});
  checker.confirm_era();
  CHECK(read({a}, 1) == "H7");
  CHECK(read({a}, 3) == "H7");
  CHECK(rule_broken_by([&] { write(3); }) == "H7");
  CHECK(read({a}, 4).empty());
}

}  // namespace paddock::sim
