#include "server/system/room_left.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <sstream>

#include "server/config/control_groups.h"
#include "server/system/process.h"

namespace paddock {
namespace {

namespace fs = std::filesystem;

// "max" is no number, and no limit.
std::optional<int64_t> number_in(const fs::path& path) {
  int64_t number = 0;
  if (!(std::istringstream(config::text_of_kernel_file(path)) >> number)) return std::nullopt;
  return number;
}

// Of lines "NAME[:] NUMBER ...".
std::optional<int64_t> number_of(const std::string& text, const std::string& name) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string found;
    int64_t number = 0;
    if (words >> found >> number && found == name) return number;
  }
  return std::nullopt;
}

struct Names {
  const char* limit;
  const char* used;
  const char* cached;  // of memory.stat: files that were not used lately, which the kernel gives up first
};
// Of both versions of control groups.
constexpr Names kNames[] = {{"memory.max", "memory.current", "inactive_file"},
                            {"memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file"}};

int64_t left_in(const fs::path& group) {
  for (const Names& names : kNames) {
    const auto limit = number_in(group / names.limit);
    const auto used = number_in(group / names.used);
    if (!limit || !used) continue;
    const std::string details = config::text_of_kernel_file(group / "memory.stat");
    return std::max<int64_t>(0, *limit - *used + number_of(details, names.cached).value_or(0));
  }
  return INT64_MAX;
}

}  // namespace

int64_t memory_left() {
  const auto available_kb = number_of(config::text_of_kernel_file("/proc/meminfo"), "MemAvailable:");
  int64_t left = available_kb ? *available_kb * 1024 : INT64_MAX;
  const std::string membership = config::text_of_kernel_file("/proc/self/cgroup");
  for (const fs::path& group : config::control_groups("/sys/fs/cgroup", membership, "memory"))
    left = std::min(left, left_in(group));
  return left;
}

int64_t control_group_memory_limit() {
  // The first version spells "no limit" as a huge number.
  constexpr int64_t kUnlimitedFrom = int64_t{1} << 60;
  int64_t lowest = INT64_MAX;
  const std::string membership = config::text_of_kernel_file("/proc/self/cgroup");
  for (const fs::path& group : config::control_groups("/sys/fs/cgroup", membership, "memory")) {
    for (const Names& names : kNames) {
      const int64_t limit = number_in(group / names.limit).value_or(0);
      if (limit > 0 && limit < kUnlimitedFrom) lowest = std::min(lowest, limit);
    }
  }
  return lowest;
}

int64_t disk_left(const std::string& directory) {
  const DiskSpace space = disk_space(directory);
  return space.bytes < 0 ? INT64_MAX : space.free_bytes;
}

}  // namespace paddock
