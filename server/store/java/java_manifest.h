// JavaManifest: the state of an Apache ZooKeeper server's files at one moment. ZooKeeper takes no lock, so a
// comparison with the manifest is the only reliable way to notice that it wrote during or after an import.
//
// The manifest survives chown, copying and compression of the files, and it ignores deleted files: none of
// these adds a transaction. Reading it costs one open per file and a scan of the newest log's padding.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/env.h"
#include "server/store/java/java_directory.h"

namespace paddock::store {

struct JavaManifest {
  // ZooKeeper preallocates this file, so its size does not change when a transaction is appended.
  std::string newest_log;
  // By file name: the length without padding for newest_log, a checksum for an epoch file, otherwise the
  // size.
  std::map<std::string, uint64_t> files;
  // By file name: a checksum of a snapshot's last bytes, which hold ZooKeeper's checksum of all others.
  std::map<std::string, uint64_t> snapshot_ends;
};

// Snapshots, epoch files, and then the logs from oldest to newest.
Result<std::vector<std::string>> java_file_paths(Env& env, const JavaDirectories& directories);

Result<JavaManifest> read_java_manifest(Env& env, const JavaDirectories& directories);
// The path of a file that is new or differs from `manifest`. Empty if there is none.
Result<std::string> find_java_change(Env& env, const JavaDirectories& directories,
                                     const JavaManifest& manifest);

// Whether the files are an earlier state of those in `manifest`, and so hold no other transaction: each is
// listed and has not grown, or is older than all listed files of its kind, which ZooKeeper had purged.
Result<bool> precedes_manifest(Env& env, const JavaDirectories& directories, const JavaManifest& manifest);
// Whether `manifest` lists the newest snapshot with its size, and with its end if it has that.
Result<bool> lists_newest_snapshot(Env& env, const JavaDirectories& directories,
                                   const JavaManifest& manifest);

// The file IMPORTED in Paddock's data directory: what the last import read, and where those files are now.
struct ImportRecord {
  std::string data_suffix;  // appended to "version-2" in dataDir: ".imported", ".imported.2"
  std::string log_suffix;   // likewise in dataLogDir
  JavaManifest manifest;
};

// Durable when it returns.
Status write_import_record(Env& env, const std::string& directory, const ImportRecord& record);
// Nothing if the file is missing or corrupt.
Result<std::optional<ImportRecord>> read_import_record(Env& env, const std::string& directory);

}  // namespace paddock::store
