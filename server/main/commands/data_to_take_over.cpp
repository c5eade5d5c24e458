#include "server/main/commands/data_to_take_over.h"

#include <fmt/format.h>

#include <cstdint>
#include <filesystem>
#include <iterator>
#include <vector>

#include "server/inspect/overlay_env.h"
#include "server/store/directory/format_file.h"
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
  const store::JavaDirectories from = options.dirs().java();
  inspect::OverlayEnv scratch;
  const auto is_complete = store::has_format(scratch, options.dirs().store().data);
  const auto has_java_data = store::has_java_data(scratch, from);
  if (is_complete && *is_complete && has_java_data && *has_java_data) {
    const store::StartPlan plan = store::rehearse_start(scratch, options, tree, /*is_running=*/true);
    if (plan.action == store::StartPlan::Action::refuse) return plan.reason;
    if (plan.action != store::StartPlan::Action::import_later_data) return std::string();
    return fmt::format("{}: later data of Apache ZooKeeper, which the next start imports", from.data);
  }
  store::Env& env = store::posix_env();
  const auto snapshots = store::java_snapshots(env, from);
  if (!snapshots) return snapshots.fault().message;
  const auto logs = store::java_logs(env, from);
  if (!logs) return logs.fault().message;
  if (snapshots->empty() && logs->empty()) return std::string();
  if (const auto placed = store::expect_files_in_place(env, from); !placed) return placed.fault();
  const uint64_t wanted = bytes_to_write(*snapshots, *logs);
  const store::FreeBytes free = disk_left(options.data_dir);
  return fmt::format(
      "{}: data of Apache ZooKeeper, which the first start imports; that takes up to {} MiB{}{}", from.data,
      in_mib(wanted), free ? fmt::format(", and {} MiB are free", *free / kMiB) : "",
      store::missing_bytes(free, wanted) > 0 ? ": not enough" : "");
}

}  // namespace paddock
