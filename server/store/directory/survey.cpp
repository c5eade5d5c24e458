#include "server/store/directory/survey.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "server/etcd_entry/member_layout.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/format_file.h"
#include "server/store/directory/pair_file.h"
#include "server/store/directory/place_file.h"
#include "server/store/java/java_guard.h"
#include "server/store/java/java_import.h"
#include "server/store/java/java_kept_files.h"
#include "server/store/java/java_late_writes.h"
#include "server/store/log/end_record.h"
#include "server/store/log/wal_segment.h"

namespace paddock::store {
namespace {

// Unwraps results and remembers the first fault, so that a survey reads as a list of facts.
class FactReader {
 public:
  template <class T>
  T operator()(Result<T> fact) {
    if (fact) return std::move(*fact);
    if (status_) status_ = fact.fault();
    return T();
  }
  const Status& status() const { return status_; }

 private:
  Status status_ = ok_status();
};

// The log of base 0 may be that of a server which has never had a transaction.
bool is_log_used(Env& env, const Survey& survey, FactReader& read) {
  const auto is_later = [](const std::string& name) { return base_of(name, kWalPart).value_or(0) > 0; };
  if (std::ranges::any_of(survey.log.names, is_later)) return true;
  const std::optional<LogExtent> end = read(read_end_record(env, wal_directory(survey.store, 0)));
  return !end || end->last > Zxid{};
}

Survey::Java survey_java(Env& env, const Survey& survey, FactReader& read) {
  const JavaDirectories directories = survey.dirs.java();
  Survey::Java java;
  java.data_exists = read(env.exists(directories.data));
  java.log_exists = read(env.exists(directories.log));
  java.has_data = read(has_java_data(env, directories));
  java.has_guard = read(has_guard(env, directories.data));
  const JavaImport import(env, directories, survey.store, {});
  if (java.has_data) {
    java.is_unfinished_export = read(is_guarded_against_java(env, directories.data));
    if (java.has_guard) java.stale_copy = read(import.find_stale_copy());
    const std::vector<JavaFile> snapshots = read(java_snapshots(env, directories));
    if (!snapshots.empty()) java.newest_snapshot = snapshots.back().path;
  }
  java.can_finish_import = survey.data.has(kImportingFile) && read(import.can_finish());
  const std::string kept = kept_directory(env, directories.data, kFirstImportSuffix);
  if (kept.starts_with(directories.data + "/")) java.kept_on_volume = kept;
  java.placement = expect_files_in_place(env, directories);
  java.late_writes = expect_import_unchanged(env, directories, survey.store.data);
  return java;
}

}  // namespace

bool Listing::has(const StoreFile& file) const {
  return std::ranges::count(names, file.name) > 0;
}

bool Listing::has_part(std::string_view part) const {
  return std::ranges::any_of(names, [&](const std::string& name) { return base_of(name, part).has_value(); });
}

// A snapshot does not count, because Apache ZooKeeper's can have the same name.
bool Listing::has_state() const {
  const auto is_here = [this](const StoreFile& file) { return file.is(StoreFile::state) && has(file); };
  return has_part(kCheckpointPart) || std::ranges::any_of(kStoreFiles, is_here);
}

Result<Listing> list_directory(Env& env, const std::string& directory) {
  auto names = env.list(directory);
  if (names) return Listing{true, std::move(*names)};
  return names.fault().error_number == ENOENT ? Result<Listing>(Listing()) : names.fault();
}

std::string resolved_path(const std::string& path) {
  std::error_code unknown;
  const std::filesystem::path absolute = std::filesystem::absolute(path + "/", unknown);
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(absolute, unknown);
  return ((unknown ? absolute.lexically_normal() : resolved) / "").string();
}

DataDirs resolve_dirs(const std::string& data_dir, const std::string& log_dir) {
  std::error_code unknown;
  const bool is_same = !log_dir.empty() && (std::filesystem::equivalent(data_dir, log_dir, unknown) ||
                                            resolved_path(data_dir) == resolved_path(log_dir));
  return {data_dir, is_same ? data_dir : log_dir};
}

DataDirs locate_dirs(const std::string& data_dir, const std::string& log_dir) {
  const DataDirs named = resolve_dirs(data_dir, log_dir);
  const std::string server_dir = etcd_entry::find_server_dir(data_dir);
  return resolve_dirs(server_dir, !log_dir.empty() && !named.has_log_dir() ? server_dir : log_dir);
}

std::vector<DataDirs> locate_asides(const DataDirs& dirs) {
  const std::filesystem::path server_dir = dirs.data_dir;
  if (server_dir.filename() != etcd_entry::kMemberName) return {dirs};
  return {dirs,
          {server_dir.has_parent_path() ? server_dir.parent_path() : ".",
           dirs.has_log_dir() ? dirs.log_dir : ""}};
}

Result<Survey> survey_store(Env& env, const DataDirs& dirs, const StoreDirectories& store) {
  FactReader read;
  Survey survey;
  survey.dirs = dirs;
  const auto absolute = [](const std::string& path) {
    std::error_code unknown;
    return std::filesystem::absolute(path, unknown).string();
  };
  survey.absolute_dirs = {absolute(dirs.data_dir), absolute(dirs.roots().log)};
  survey.store = store;
  survey.data = read(list_directory(env, store.data));
  survey.log = read(list_directory(env, store.log));
  for (const std::string& directory : store.distinct()) {
    if (const auto format = has_format(env, directory); !format) survey.format = format.fault();
  }
  survey.base = read_base(env, store);
  survey.epochs = stored_epochs(env, store.data);
  if (survey.base) {
    const Listing wal = read(list_directory(env, wal_directory(store, survey.base->number)));
    survey.has_segments = std::ranges::any_of(
        wal.names, [](const std::string& name) { return segment_index(name).has_value(); });
  }
  survey.has_orphaned_log =
      !survey.data.has_data() && survey.log.has(kFormatFile) && is_log_used(env, survey, read);
  if (const etcd_entry::MemberLayout etcd{dirs.data_dir}; !survey.data.has_data()) {
    const auto inner = list_directory(env, etcd.store());
    if (inner && inner->has_data()) survey.etcd_member = etcd.member();
  }
  survey.is_mismatched = read(are_of_different_stores(env, store));
  survey.is_copy = read(is_copy(env, store.data));
  survey.damage = read(read_file_if_exists(env, kDamageFile.in(store.data))).value_or("");
  survey.java = survey_java(env, survey, read);
  if (!read.status()) return read.status().fault();
  return survey;
}

}  // namespace paddock::store
