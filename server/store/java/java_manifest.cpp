#include "server/store/java/java_manifest.h"

#include <algorithm>
#include <filesystem>
#include <iomanip>
#include <sstream>
#include <string_view>
#include <vector>

#include "server/store/directory/durable_file.h"
#include "server/store/little_endian.h"

namespace paddock::store {
namespace {

constexpr std::string_view kImportRecordHeader = "paddock-imported 1\n";
// Earlier releases read such a line as a file that does not exist, and ignore it.
constexpr std::string_view kEndLabel = "end of ";

std::string file_name_of(const std::string& path) {
  return std::filesystem::path(path).filename();
}

// "log.1f" for both "log.1f" and "log.1f.gz".
std::string name_without_extension(const std::string& name) {
  return name.substr(0, name.find('.', name.find('.') + 1));
}

Result<uint64_t> length_without_padding(File& file, uint64_t size) {
  const std::string zeros(256 << 10, '\0');
  while (size > 0) {
    const uint64_t count = std::min<uint64_t>(size, zeros.size());
    size -= count;
    const auto bytes = file.read_at(size, count);
    if (!bytes.ok()) return bytes.fault();
    if (!zeros.starts_with(*bytes)) return size + bytes->find_last_not_of('\0') + 1;
  }
  return uint64_t{0};
}

Result<uint64_t> measure_java_file(Env& env, const std::string& path, const std::string& newest_log) {
  if (path.ends_with("Epoch")) {
    const auto content = read_whole_file(env, path);
    if (!content.ok()) return content.fault();
    return checksum_of(*content);
  }
  const auto file = env.open(path, Env::Open::existing);
  if (!file.ok()) return file.fault();
  auto size = (*file)->size();
  if (!size.ok() || file_name_of(path) != newest_log) return size;
  return length_without_padding(**file, *size);
}

std::string checksum_line(std::string_view text) {
  return fmt::format("xxh3 {:016x}\n", checksum_of(text));
}

Result<uint64_t> checksum_of_end(Env& env, const std::string& path) {
  constexpr uint64_t kEndBytes = 128;
  const auto file = env.open(path, Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto size = (*file)->size();
  if (!size.ok()) return size.fault();
  const auto end = (*file)->read_at(*size - std::min(*size, kEndBytes), kEndBytes);
  if (!end.ok()) return end.fault();
  return checksum_of(*end);
}

}  // namespace

Result<std::vector<std::string>> java_file_paths(Env& env, const JavaDirectories& directories) {
  const auto snapshots = java_snapshots(env, directories);
  if (!snapshots.ok()) return snapshots.fault();
  const auto logs = java_logs(env, directories);
  if (!logs.ok()) return logs.fault();
  std::vector<std::string> paths;
  for (const JavaFile& file : *snapshots) paths.push_back(file.path);
  for (const char* name : {"/acceptedEpoch", "/currentEpoch"}) {
    const auto exists = env.exists(directories.data + name);
    if (!exists.ok()) return exists.fault();
    if (*exists) paths.push_back(directories.data + name);
  }
  for (const JavaFile& file : *logs) paths.push_back(file.path);
  return paths;
}

Result<JavaManifest> read_java_manifest(Env& env, const JavaDirectories& directories) {
  const auto paths = java_file_paths(env, directories);
  if (!paths.ok()) return paths.fault();
  JavaManifest manifest;
  if (!paths->empty() && file_name_of(paths->back()).starts_with("log.")) {
    manifest.newest_log = file_name_of(paths->back());
  }
  for (const std::string& path : *paths) {
    const auto value = measure_java_file(env, path, manifest.newest_log);
    if (!value.ok()) return value.fault();
    const std::string name = file_name_of(path);
    manifest.files[name] = *value;
    if (!name.starts_with("snapshot.")) continue;
    const auto end = checksum_of_end(env, path);
    if (!end.ok()) return end.fault();
    manifest.snapshot_ends[name] = *end;
  }
  return manifest;
}

Result<std::string> find_java_change(Env& env, const JavaDirectories& directories,
                                     const JavaManifest& manifest) {
  const auto paths = java_file_paths(env, directories);
  if (!paths.ok()) return paths.fault();
  for (const std::string& path : *paths) {
    const std::string name = file_name_of(path);
    const auto recorded = manifest.files.find(name);
    if (recorded == manifest.files.end()) {
      const std::string stem = name_without_extension(name);
      const auto same_stem = manifest.files.lower_bound(stem);
      if (same_stem == manifest.files.end() || name_without_extension(same_stem->first) != stem) return path;
      continue;
    }
    const auto value = measure_java_file(env, path, manifest.newest_log);
    if (!value.ok()) return value.fault();
    if (*value != recorded->second) return path;
  }
  return std::string();
}

Result<bool> precedes_manifest(Env& env, const JavaDirectories& directories, const JavaManifest& manifest) {
  const auto paths = java_file_paths(env, directories);
  if (!paths.ok()) return paths.fault();
  for (const std::string& path : *paths) {
    const std::string name = file_name_of(path);
    if (name.ends_with("Epoch")) continue;
    if (const auto recorded = manifest.files.find(name); recorded != manifest.files.end()) {
      const auto length = measure_java_file(env, path, manifest.newest_log);
      if (!length.ok()) return length.fault();
      if (*length > recorded->second) return false;
      continue;
    }
    const std::string_view kind = name.starts_with("log.") ? "log." : "snapshot.";
    std::optional<Zxid> oldest;
    for (const auto& [listed, value] : manifest.files) {
      const std::optional<Zxid> zxid = zxid_in_java_name(listed, kind);
      if (zxid && (!oldest || *zxid < *oldest)) oldest = zxid;
    }
    if (!oldest || zxid_in_java_name(name, kind) >= oldest) return false;
  }
  return true;
}

Result<bool> lists_newest_snapshot(Env& env, const JavaDirectories& directories,
                                   const JavaManifest& manifest) {
  const auto snapshots = java_snapshots(env, directories);
  if (!snapshots.ok()) return snapshots.fault();
  if (snapshots->empty()) return false;
  const std::string& path = snapshots->back().path;
  const auto listed_size = manifest.files.find(file_name_of(path));
  if (listed_size == manifest.files.end()) return false;
  const auto size = measure_java_file(env, path, {});
  const auto end = checksum_of_end(env, path);
  if (!size.ok() || !end.ok()) return size.ok() ? end.fault() : size.fault();
  const auto listed_end = manifest.snapshot_ends.find(listed_size->first);
  return *size == listed_size->second &&
         (listed_end == manifest.snapshot_ends.end() || *end == listed_end->second);
}

Status write_import_record(Env& env, const std::string& directory, const ImportRecord& record) {
  std::ostringstream text;
  text << kImportRecordHeader << std::quoted(record.data_suffix) << ' ' << std::quoted(record.log_suffix)
       << ' ' << std::quoted(record.manifest.newest_log) << '\n';
  for (const auto& [name, value] : record.manifest.files) text << std::quoted(name) << ' ' << value << '\n';
  for (const auto& [name, value] : record.manifest.snapshot_ends)
    text << std::quoted(fmt::format("{}{}", kEndLabel, name)) << ' ' << value << '\n';
  return write_whole_file(env, directory, kImportedFile.name, text.str() + checksum_line(text.str()));
}

Result<std::optional<ImportRecord>> read_import_record(Env& env, const std::string& directory) {
  const std::optional<ImportRecord> none;
  const auto read = read_file_if_exists(env, kImportedFile.in(directory));
  if (!read.ok()) return read.fault();
  const std::string content = read->value_or("");
  const std::string body = content.substr(0, content.rfind("xxh3 "));
  if (!body.starts_with(kImportRecordHeader) || body + checksum_line(body) != content) return none;
  std::istringstream text(body.substr(kImportRecordHeader.size()));
  ImportRecord record;
  text >> std::quoted(record.data_suffix) >> std::quoted(record.log_suffix) >>
      std::quoted(record.manifest.newest_log);
  std::string name;
  for (uint64_t value = 0; text >> std::quoted(name) >> value;) {
    if (name.starts_with(kEndLabel)) {
      record.manifest.snapshot_ends[name.substr(kEndLabel.size())] = value;
    } else {
      record.manifest.files[name] = value;
    }
  }
  return std::optional(std::move(record));
}

}  // namespace paddock::store
