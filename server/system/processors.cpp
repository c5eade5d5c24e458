#include "server/system/processors.h"

#include <sched.h>

#include <thread>

#include "server/config/processor_quota.h"

namespace paddock {

int64_t available_processors() {
  cpu_set_t mask{};
  // The call fails on a machine with more processors than the mask has bits.
  int64_t count = ::sched_getaffinity(0, sizeof mask, &mask) == 0
                      ? int64_t{CPU_COUNT(&mask)}
                      : int64_t{std::thread::hardware_concurrency()};
  if (const auto quota = config::processor_quota(); quota && *quota < static_cast<double>(count))
    count = static_cast<int64_t>(*quota);
  return std::max<int64_t>(count, 1);
}

}  // namespace paddock
