#include "server/net/peers/host_silence.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <vector>

namespace paddock::net {
namespace {

// The longest outage that is reported until `end_ms`, if all transmissions are lost. Times are in ms.
int64_t longest_outage(const std::vector<int64_t>& transmissions, int64_t received, int64_t first_sample,
                       int64_t end_ms, int64_t round_trip_ms = 0) {
  HostSilence silence;
  int64_t longest = 0;
  for (int64_t now = first_sample; now <= end_ms; now += 100) {
    const int64_t sent = *(std::ranges::upper_bound(transmissions, now) - 1);
    const HostSilence::Sample sample{true, now - received, now - sent, round_trip_ms};
    longest = std::max(longest, silence.update(sample, Instant{}.plus_ms(1'000'000 + now)));
  }
  return longest;
}

}  // namespace

TEST_CASE("the wait for a retransmission does not count as an outage") {
  const int64_t first_sample = GENERATE(0, 30, 99);
  // The network recovers after 400 ms, but TCP does not try again until much later.
  CHECK(longest_outage({0, 100, 200, 399}, -100, first_sample, 1300) < 500);
}

TEST_CASE("a host is unreachable once a late retransmission is lost, too") {
  const int64_t first_sample = GENERATE(0, 30, 99);
  CHECK(longest_outage({0, 204, 612}, -100, first_sample, 660) < 500);
  CHECK(longest_outage({0, 204, 612}, -100, first_sample, 770) >= 500);
}

TEST_CASE("a distant host has more time to acknowledge") {
  CHECK(longest_outage({0, 612}, -100, 0, 1000, 200) < 500);
  CHECK(longest_outage({0, 612}, -100, 0, 1100, 200) >= 500);
}

TEST_CASE("any segment from the host ends an outage") {
  HostSilence silence;
  const auto at = [](int64_t ms) { return Instant{}.plus_ms(1'000'000 + ms); };
  CHECK(silence.update({true, 5000, 0, 0}, at(0)) == 0);
  CHECK(silence.update({true, 5700, 100, 0}, at(700)) >= 500);
  CHECK(silence.update({true, 10, 200, 0}, at(800)) == 0);
  // A busy connection always has a segment in flight.
  for (int64_t ms = 900; ms < 3000; ms += 100) CHECK(silence.update({true, 70, 60, 0}, at(ms)) < 100);
  CHECK(silence.update({false, 4000, 4000, 0}, at(7000)) == 0);
}

}  // namespace paddock::net
