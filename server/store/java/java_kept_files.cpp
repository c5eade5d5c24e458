#include "server/store/java/java_kept_files.h"

#include <filesystem>
#include <string_view>
#include <vector>

#include "server/store/directory/directory_move.h"

namespace paddock::store {
namespace {

std::string kept_inside(const std::string& version_2, const std::string& suffix) {
  return fmt::format("{}/{}{}", version_2, kJavaName, suffix);
}

// The snapshots go first and the newest of them last, because ZooKeeper would start on an older one. Guard
// files and subdirectories stay.
Result<std::vector<std::string>> names_in_moving_order(Env& env, const std::string& version_2) {
  const auto snapshots = java_snapshots(env, {version_2, version_2});
  if (!snapshots.ok()) return snapshots.fault();
  const auto names = env.list(version_2);
  if (!names.ok()) return names.fault();
  std::vector<std::string> ordered;
  for (const JavaFile& file : *snapshots) ordered.push_back(file.path.substr(version_2.size() + 1));
  for (const std::string& name : *names) {
    // "unfinished" is the snapshot of an interrupted export.
    if (name.starts_with("log.") || name.find("Epoch") != std::string::npos || name == "unfinished")
      ordered.push_back(name);
  }
  return ordered;
}

Status move_java_files(Env& env, const std::string& version_2, const std::string& kept) {
  const auto names = names_in_moving_order(env, version_2);
  if (!names.ok()) return names.fault();
  Status done = env.make_directories(kept);
  for (const std::string& name : *names) {
    if (done.ok()) done = env.rename(fmt::format("{}/{}", version_2, name), fmt::format("{}/{}", kept, name));
    if (done.ok()) done = env.sync_directory(kept);
    if (done.ok()) done = env.sync_directory(version_2);
  }
  return done;
}

Result<bool> is_in_manifest(Env& env, const JavaDirectories& java, const JavaManifest& manifest) {
  const auto listed = lists_newest_snapshot(env, java, manifest);
  return listed.ok() && *listed ? precedes_manifest(env, java, manifest) : listed;
}

}  // namespace

std::string kept_directory(Env& env, const std::string& version_2, const std::string& suffix) {
  const auto is_inside = env.exists(kept_inside(version_2, suffix));
  return is_inside.ok() && *is_inside ? kept_inside(version_2, suffix) : version_2 + suffix;
}

JavaDirectories kept_directories(Env& env, const JavaDirectories& java, const ImportRecord& record) {
  return {kept_directory(env, java.data, record.data_suffix),
          kept_directory(env, java.log, record.log_suffix)};
}

Status keep_java_files(Env& env, const std::string& version_2, const std::string& suffix) {
  const auto exists = env.exists(version_2);
  if (!exists.ok() || !*exists) return exists.ok() ? ok_status() : exists.fault();
  const std::string kept = kept_directory(env, version_2, suffix);
  const auto has_begun = env.exists(kept);
  if (!has_begun.ok()) return has_begun.fault();
  if (*has_begun) return move_java_files(env, version_2, kept);
  Status renamed = env.rename(version_2, kept);
  if (renamed.ok()) return env.sync_directory(std::filesystem::path(version_2).parent_path());
  if (is_mount_point(renamed.fault())) return move_java_files(env, version_2, kept_inside(version_2, suffix));
  return is_in_lower_layer(renamed.fault()) ? move_java_files(env, version_2, kept) : renamed;
}

Result<bool> is_lone_snapshot(Env& env, const JavaDirectories& java) {
  const auto paths = java_file_paths(env, java);
  if (!paths.ok()) return paths.fault();
  return paths->size() == 1 && paths->front().starts_with(java.data + "/snapshot.");
}

Result<bool> is_recorded_import(Env& env, const JavaDirectories& java, ImportRecord record) {
  // The records of releases up to 0.2.0 have only the sizes of snapshots.
  if (record.manifest.snapshot_ends.empty()) {
    const auto kept = read_java_manifest(env, kept_directories(env, java, record));
    if (kept.ok()) record.manifest.snapshot_ends = kept->snapshot_ends;
  }
  return is_in_manifest(env, java, record.manifest);
}

Result<bool> is_kept_import(Env& env, const JavaDirectories& java) {
  for (const std::string& parent : {std::filesystem::path(java.data).parent_path().string(), java.data}) {
    const auto names = env.list(parent);
    if (!names.ok()) continue;
    for (const std::string& name : *names) {
      if (!name.starts_with("version-2.imported")) continue;
      const std::string suffix = name.substr(kJavaName.size());
      // Operators may restrict or remove these directories at any time.
      const auto kept = read_java_manifest(env, kept_directories(env, java, {suffix, suffix, {}}));
      if (!kept.ok()) continue;
      if (auto found = is_in_manifest(env, java, *kept); !found.ok() || *found) return found;
    }
  }
  return false;
}

}  // namespace paddock::store
