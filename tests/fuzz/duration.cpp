// Durations in the options of `paddock`.
#include "protocol/config/duration.h"

#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const config::DurationRule rule{.min_ms = 1, .max_ms = config::kMsPerDay};
  const auto ms = config::parse_duration("--wait", fuzz::text_of(data, size), rule);
  fuzz::note(ms);
  PADDOCK_CHECK(!ms || (*ms >= rule.min_ms && *ms <= rule.max_ms), "{} ms is out of range", *ms);
  return 0;
}
