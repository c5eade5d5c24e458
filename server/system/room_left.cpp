#include "server/system/room_left.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <sstream>

#include "server/config/control_groups.h"
#include "server/system/process.h"

namespace paddock {
namespace {

namespace fs = std::filesystem;

// The first version of control groups spells "no limit" as a larger number.
constexpr int64_t kLargestSize = int64_t{1} << 60;
// No server runs with less, so such a limit is a placeholder.
constexpr int64_t kSmallestLimit = 4 << 20;

// Reads the next word. Nothing: it is no number, such as "max", or no size.
std::optional<int64_t> read_size(std::istream& words) {
  std::string word;
  words >> word;
  int64_t size = 0;
  const char* const end = word.data() + word.size();
  const auto parsed = std::from_chars(word.data(), end, size);
  if (parsed.ec != std::errc() || parsed.ptr != end || size < 0 || size >= kLargestSize) return std::nullopt;
  return size;
}

std::optional<int64_t> size_in(const fs::path& path) {
  std::istringstream words(config::text_of_kernel_file(path));
  return read_size(words);
}

// Of lines "NAME[:] NUMBER ...".
std::optional<int64_t> size_named(const std::string& text, const std::string& name) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string found;
    if (words >> found && found == name) return read_size(words);
  }
  return std::nullopt;
}

// INT64_MAX: not known.
int64_t meminfo_bytes(const fs::path& root, const std::string& name) {
  const int64_t kib = size_named(config::text_of_kernel_file(root / "proc/meminfo"), name).value_or(0);
  return kib > 0 && kib < kLargestSize / 1024 ? kib * 1024 : INT64_MAX;
}

struct GroupFiles {
  const char* limit;
  const char* used;
  const char* prefix;  // of the lines of memory.stat that include the groups below
};
// Of both versions of control groups.
constexpr GroupFiles kGroupFiles[] = {{"memory.max", "memory.current", ""},
                                      {"memory.limit_in_bytes", "memory.usage_in_bytes", "total_"}};

// The kernel drops cached files, active or not, before it kills a process. Shared memory and tmpfs are on
// neither list.
std::optional<int64_t> unreclaimable_bytes(const fs::path& group, const GroupFiles& files) {
  const std::string details = config::text_of_kernel_file(group / "memory.stat");
  const auto used = size_in(group / files.used);
  const auto active = size_named(details, std::string(files.prefix) + "active_file");
  const auto inactive = size_named(details, std::string(files.prefix) + "inactive_file");
  if (!used || !active || !inactive) return std::nullopt;
  return *used - *active - *inactive - size_named(details, "slab_reclaimable").value_or(0);
}

// Calls visit(directory, files, limit) for each control group of the process that has a memory limit.
template <class Visit>
void for_each_limit(const fs::path& root, Visit visit) {
  const std::string membership = config::text_of_kernel_file(root / "proc/self/cgroup");
  for (const fs::path& group : config::control_groups(root / "sys/fs/cgroup", membership, "memory")) {
    for (const GroupFiles& files : kGroupFiles) {
      const int64_t limit = size_in(group / files.limit).value_or(0);
      if (limit >= kSmallestLimit) visit(group, files, limit);
    }
    // In the first version, a container cannot see the groups above its own, such as a task of ECS. Only
    // this line has their limit.
    const std::string details = config::text_of_kernel_file(group / "memory.stat");
    const int64_t inherited = size_named(details, "hierarchical_memory_limit").value_or(0);
    if (inherited >= kSmallestLimit) visit(group, kGroupFiles[1], inherited);
  }
}

}  // namespace

int64_t memory_left() {
  return memory_left("/", anonymous_bytes());
}

int64_t memory_left(const std::string& root, int64_t own_bytes) {
  int64_t left = meminfo_bytes(root, "MemAvailable:");
  for_each_limit(root, [&](const fs::path& group, const GroupFiles& files, int64_t limit) {
    // A group exceeds its limit only slightly, and only for a moment.
    const std::optional<int64_t> reported = unreclaimable_bytes(group, files);
    const int64_t used = reported && *reported >= 0 && *reported < 2 * limit ? *reported : own_bytes;
    left = std::min(left, std::max<int64_t>(limit - used, 0));
  });
  return left;
}

int64_t control_group_memory_limit(const std::string& root) {
  int64_t lowest = INT64_MAX;
  for_each_limit(
      root, [&](const fs::path&, const GroupFiles&, int64_t limit) { lowest = std::min(lowest, limit); });
  return lowest;
}

// A group without the memory controller has no statistics, and the next one above it is charged.
int64_t control_group_socket_bytes(const std::string& root) {
  const fs::path top = root;
  const std::string membership = config::text_of_kernel_file(top / "proc/self/cgroup");
  for (const fs::path& group : config::control_groups(top / "sys/fs/cgroup", membership, "memory")) {
    const std::string details = config::text_of_kernel_file(group / "memory.stat");
    if (!details.empty()) return size_named(details, "sock").value_or(0);
  }
  return 0;
}

int64_t machine_memory(const std::string& root) {
  const int64_t bytes = meminfo_bytes(root, "MemTotal:");
  return bytes >= kSmallestLimit ? bytes : INT64_MAX;
}

std::optional<uint64_t> disk_left(const std::string& directory) {
  std::error_code unknown;
  fs::path existing = fs::absolute(directory, unknown);
  while (existing.has_relative_path() && !fs::exists(existing, unknown)) existing = existing.parent_path();
  return disk_space(existing).known_free_bytes();
}

}  // namespace paddock
