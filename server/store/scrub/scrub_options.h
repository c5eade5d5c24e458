// The schedule and the rate limit of the scrub.
#pragma once

#include <cstdint>

namespace paddock::store {

struct ScrubOptions {
  int64_t interval_s = 86'400;    // from the end of one scrub to the next; 0: only on request
  int64_t bytes_per_s = 8 << 20;  // of files and memory; positive
  bool runs_at_start = false;
};

}  // namespace paddock::store
