#include "server/main/startup/disk_budget.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "server/logging/logger.h"
#include "server/store/log/log_budget.h"
#include "server/system/process.h"

namespace paddock {
namespace {

// Large enough to limit nothing, and small enough to add file sizes to.
constexpr uint64_t kUnknownSpace = uint64_t{1} << 60;
constexpr uint64_t kSmallestHistory = 1 << 20;

// A first start creates the directory on the volume of its nearest existing ancestor.
std::string nearest_existing(std::filesystem::path directory) {
  std::error_code unknown;
  directory = std::filesystem::absolute(directory, unknown);
  while (directory.has_relative_path() && !std::filesystem::exists(directory, unknown)) {
    directory = directory.parent_path();
  }
  return directory;
}

uint64_t free_space_under(const std::string& directory) {
  const DiskSpace space = disk_space(nearest_existing(directory));
  return space.bytes > 0 ? static_cast<uint64_t>(space.free_bytes) : kUnknownSpace;
}

uint64_t allocated_bytes(const std::filesystem::path& path) {
  struct stat about {};
  if (lstat(path.c_str(), &about) != 0) return 0;
  uint64_t bytes = static_cast<uint64_t>(about.st_blocks) * 512;
  if (!S_ISDIR(about.st_mode)) return bytes;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end;
       entry.increment(error)) {
    bytes += allocated_bytes(entry->path());
  }
  return bytes;
}

// The free space plus the space of the files that the budget governs.
uint64_t space_for_budget(const std::string& directory) {
  uint64_t bytes = free_space_under(directory);
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory + "/paddock", error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name.starts_with("wal") || name == "spare.log" || name == "history") {
      bytes += allocated_bytes(entry->path());
    }
  }
  return bytes;
}

}  // namespace

Settings fit_to_disk(Settings settings) {
  store::StoreOptions& options = settings.store;
  const std::string log_dir = options.data_log_dir.empty() ? options.data_dir : options.data_log_dir;
  options.free_log_bytes = [log_dir] { return free_space_under(log_dir); };
  options.checkpoint.free_bytes = [data_dir = options.data_dir] { return free_space_under(data_dir); };

  const uint64_t log_space = space_for_budget(log_dir);
  const uint64_t segment_bytes = store::segment_bytes_for(log_space, options.wal.segment_bytes);
  // The history limits itself to a quarter of the space, but it sizes its files by this value.
  const auto history_bytes =
      std::min(settings.history.max_bytes,
               static_cast<int64_t>(std::max(kSmallestHistory, space_for_budget(options.data_dir) / 4)));
  if (segment_bytes < options.wal.segment_bytes || history_bytes < settings.history.max_bytes) {
    const uint64_t log_bytes = store::log_budget_for(log_space, segment_bytes).soft_limit;
    logging::info("disk_budget", {{"space_mib", log_space >> 20},
                                  {"log_mib", log_bytes >> 20},
                                  {"segment_mib", segment_bytes >> 20},
                                  {"history_mib", history_bytes >> 20}});
  }
  options.wal.segment_bytes = segment_bytes;
  settings.history.max_bytes = history_bytes;
  return settings;
}

}  // namespace paddock
