#include "client/program/offline/stopped_store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <tuple>
#include <vector>

#include "protocol/config/owned_files.h"
#include "server/store/snapshot/state_stream.h"
#include "server/store/space_budget.h"

namespace paddock::client::tools {
namespace {

struct SeedingVolume {
  dev_t device = 0;
  store::FreeBytes free_bytes = {};
};

// The files of an interrupted attempt count as free, because the next one removes them.
SeedingVolume volume_for_seeding(const std::string& directory) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::path existing = fs::absolute(directory, error);
  struct stat about {};
  while (stat(existing.c_str(), &about) != 0 && existing.has_relative_path())
    existing = existing.parent_path();
  SeedingVolume volume{about.st_dev};
  const fs::space_info space = fs::space(existing, error);
  if (error || space.capacity == 0 || space.available > uint64_t{1} << 60) return volume;
  uint64_t bytes = space.available;
  for (fs::recursive_directory_iterator entry(store::DataDirs{directory}.store().data, error), end;
       !error && entry != end; entry.increment(error)) {
    if (lstat(entry->path().c_str(), &about) == 0) bytes += static_cast<uint64_t>(about.st_blocks) * 512;
  }
  return {volume.device, bytes};
}

Status expect_free(const std::string& directory, const SeedingVolume& volume, uint64_t needed) {
  const uint64_t missing = store::missing_bytes(volume.free_bytes, needed);
  if (missing == 0) return ok_status();
  const auto mib = [](uint64_t bytes) { return (bytes + (1 << 20) - 1) >> 20; };
  return make_fault(
      "The data needs {} MiB in {} until the server has written its checkpoint; {} MiB are missing",
      mib(needed), directory, mib(missing));
}

}  // namespace

Result<recovery::Context> context_for_seeding(const store::DataDirs& place, const znode::State& state) {
  uint64_t snapshot_bytes = 0;
  std::ignore = store::stream_state(state, quorum::SnapshotClosing::signature, [&](std::string_view piece) {
    snapshot_bytes += piece.size();
    return ok_status();
  });
  const std::string log_dir = place.roots().log;
  const SeedingVolume data = volume_for_seeding(place.data_dir);
  const SeedingVolume log = volume_for_seeding(log_dir);
  recovery::Context context = recovery::system_context();
  const uint64_t segment_bytes = store::segment_bytes_for(log.free_bytes, context.wal.segment_bytes);
  context.wal.segment_bytes = segment_bytes;
  const uint64_t needed =
      store::kSeedingNeed.bytes(snapshot_bytes, data.device == log.device ? segment_bytes : 0);
  Status fits = expect_free(place.data_dir, data, needed);
  if (fits.ok()) fits = expect_free(log_dir, log, store::kSeedingNeed.bytes(0, segment_bytes));
  if (!fits.ok()) return fits.fault();
  return context;
}

void give_to_owner(const store::DataDirs& dirs, const store::StoreDirectories& store) {
  struct stat owner {};
  if (geteuid() != 0 || stat(dirs.data_dir.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  for (const std::string& top : {store.data, store.log, dirs.java().data})
    owned_files::chown_tree(top, owner.st_uid, owner.st_gid);
}

std::vector<std::string> entries_with_prefix(const std::string& directory, std::string_view prefix) {
  auto names = store::posix_env().list(directory);
  if (!names) return {};
  std::erase_if(*names, [&](const std::string& name) { return !name.starts_with(prefix); });
  return std::move(*names);
}

}  // namespace paddock::client::tools
