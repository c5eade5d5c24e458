#include "server/system/overload_queue.h"

#include <catch2/catch.hpp>
#include <vector>

namespace paddock {
namespace {

using Queue = OverloadQueue<int64_t>;

Instant at_ms(int64_t ms) {
  return Instant{}.plus_ms(ms);
}

}  // namespace

TEST_CASE("OverloadQueue: the order is that of arrival until the oldest item has waited for long") {
  Queue queue;
  for (int64_t i = 0; i < 12; ++i) queue.push(i, at_ms(0));
  CHECK(queue.pop(at_ms(Queue::kLongWaitMs - 1)) == 0);
  queue.erase_if([](int64_t item) { return item == 10; });
  std::vector<int64_t> order;
  while (!queue.empty()) order.push_back(queue.pop(at_ms(Queue::kLongWaitMs)));
  CHECK(order == std::vector<int64_t>{11, 9, 8, 7, 6, 5, 4, 1, 3, 2});
}

TEST_CASE("OverloadQueue: under overload, most turns serve a requester that waits for the result") {
  constexpr int64_t kTurnMs = 100;
  constexpr int kTurns = 400;
  const int64_t patience_ms = GENERATE(500, 5000);
  Queue queue;
  int served = 0;
  for (int64_t now = 0; now < kTurns * kTurnMs; now += kTurnMs) {
    for (int i = 0; i < 10; ++i) queue.push(now + patience_ms, at_ms(now));
    queue.erase_if([&](int64_t deadline) { return deadline <= now; });
    if (queue.pop(at_ms(now)) > now + kTurnMs) ++served;
  }
  CHECK(served >= kTurns * 7 / 8);
}

TEST_CASE("OverloadQueue: a patient requester is served although newer ones keep arriving") {
  constexpr int64_t kPatient = -1;
  Queue queue;
  for (int64_t i = 0; i < 4; ++i) queue.push(i, at_ms(0));
  queue.push(kPatient, at_ms(0));
  int64_t turns = 0;
  do {
    REQUIRE(++turns <= int64_t{5} * Queue::kTurnsPerCycle);
    queue.push(turns, at_ms(1000 * turns));
    queue.push(turns, at_ms(1000 * turns));
  } while (queue.pop(at_ms(1000 * turns)) != kPatient);
}

}  // namespace paddock
