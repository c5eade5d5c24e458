#include "server/main/commands/data_to_take_over.h"

#include <fmt/format.h>

#include <cstdint>
#include <filesystem>
#include <iterator>
#include <vector>

#include "server/inspect/overlay_env.h"
#include "server/store/env.h"
#include "server/store/java/java_directory.h"
#include "server/store/store_opening.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

constexpr uint64_t kMiB = 1 << 20;

uint64_t size_of(const store::JavaFile& file) {
  std::error_code unknown;
  const auto size = std::filesystem::file_size(file.path, unknown);
  return unknown ? 0 : size;
}

// Counts the newest snapshot, and the logs that may hold what is behind it.
uint64_t bytes_to_write(const std::vector<store::JavaFile>& snapshots,
                        const std::vector<store::JavaFile>& logs) {
  uint64_t bytes = snapshots.empty() ? 0 : store::kJavaImportNeed.bytes(size_of(snapshots.back()));
  for (auto log = logs.begin(); log != logs.end(); ++log) {
    const auto next = std::next(log);
    const bool ends_before = next != logs.end() && !snapshots.empty() && next->zxid <= snapshots.back().zxid;
    if (!ends_before) bytes += size_of(*log);
  }
  return bytes;
}

uint64_t in_mib(uint64_t bytes) {
  return (bytes + kMiB - 1) / kMiB;
}

}  // namespace

Result<std::string> data_to_take_over(const store::StoreOptions& options, const znode::Options& tree) {
  std::error_code unknown;
  if (std::filesystem::exists(options.data_dir + "/paddock/FORMAT", unknown)) {
    inspect::OverlayEnv scratch;
    return store::foresee_java_data(scratch, options, tree);
  }
  const std::string& log = options.data_log_dir.empty() ? options.data_dir : options.data_log_dir;
  const store::JavaDirectories from{options.data_dir + "/version-2", log + "/version-2"};
  store::Env& env = store::posix_env();
  const auto snapshots = store::java_snapshots(env, from);
  if (!snapshots) return snapshots.fault().message;
  const auto logs = store::java_logs(env, from);
  if (!logs) return logs.fault().message;
  if (snapshots->empty() && logs->empty()) return std::string();
  if (const auto placed = store::expect_files_in_place(env, from); !placed) return placed.fault();
  const uint64_t wanted = bytes_to_write(*snapshots, *logs);
  const store::FreeBytes free = disk_left(options.data_dir);
  return fmt::format("{}: data of Apache ZooKeeper, which the first start imports; that takes up to {} MiB{}{}",
                     from.data, in_mib(wanted), free ? fmt::format(", and {} MiB are free", *free / kMiB) : "",
                     store::missing_bytes(free, wanted) > 0 ? ": not enough" : "");
}

}  // namespace paddock
