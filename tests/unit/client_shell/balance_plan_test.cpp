#include "client/program/shell/ensemble/balance_plan.h"

#include <catch2/catch.hpp>

namespace paddock::client::shell {

using Shares = std::vector<int64_t>;

TEST_CASE("every server gets the same share of the clients") {
  CHECK(even_shares({30, 0, 0}) == Shares{10, 10, 10});
  CHECK(even_shares({5, 5, 5}) == Shares{5, 5, 5});
  CHECK(even_shares({}).empty());
}

TEST_CASE("what does not divide evenly stays where most clients are, so that nobody moves for it") {
  CHECK(even_shares({3, 4, 4}) == Shares{3, 4, 4});
  CHECK(even_shares({1, 2}) == Shares{1, 2});
  CHECK(even_shares({0, 10, 1}) == Shares{3, 4, 4});
}

}  // namespace paddock::client::shell
