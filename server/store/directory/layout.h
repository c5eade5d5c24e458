// The layout of a server's directories: every path is built here, and every small file is listed here.
// docs/internals/disk.md describes the contents of the files.
//
//   dataDir/paddock/      the small files, history/, checkpoint.<n>/, snapshot.<n>, damaged-<n>/, diverged-*
//   dataLogDir/paddock/   LOCK, FORMAT, spare.log, <zxid>.next, wal.<n>/, damaged-<n>/
//   paddock-<name>/       in both: a store that an operator has set aside
//   version-2/            in both: Apache ZooKeeper's files, or the guard files that stop it
//
// <n> is the number of a base (base.h). The names of base 0 have no suffix. Everything here is pure.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/text.h"

namespace paddock::store {

struct StoreFile {
  enum Trait : uint8_t {
    state = 1,       // it shows that a server has used the directory
    in_log_dir = 2,  // dataLogDir has one too
    rewritten = 4,   // a start rewrites it, because a failed sync may have left it in the page cache only
    scrubbed = 8,    // a running server restores it from memory (metadata_files.h)
    updated = 16,    // a running server changes it
    optional = 32,   // an operator may delete it
    not_quarantined = 64,
  };

  const char* name;
  unsigned traits = 0;

  constexpr bool is(Trait trait) const { return (traits & trait) != 0; }
  bool operator==(const StoreFile& other) const { return std::string_view(name) == other.name; }
  std::string in(const std::string& directory) const { return directory + "/" + name; }
};

// clang-format off
inline constexpr StoreFile
    kLockFile{"LOCK", StoreFile::in_log_dir | StoreFile::not_quarantined},
    kFormatFile{"FORMAT", StoreFile::in_log_dir | StoreFile::rewritten | StoreFile::scrubbed},
    kEpochsFile{"epochs", StoreFile::state | StoreFile::scrubbed | StoreFile::updated},
    kLineageFile{"HISTORY", StoreFile::state | StoreFile::rewritten | StoreFile::scrubbed | StoreFile::updated},
    kBaseFile{"BASE", StoreFile::state | StoreFile::rewritten | StoreFile::scrubbed | StoreFile::updated},
    kPlaceFile{"PLACE", StoreFile::scrubbed | StoreFile::updated | StoreFile::optional},
    kServerIdFile{"ID", StoreFile::scrubbed | StoreFile::not_quarantined},
    kDirectoryIdFile{"DIRECTORY_ID"},
    kPairFile{"PAIR", StoreFile::in_log_dir | StoreFile::not_quarantined},
    kDamageFile{"DAMAGE", StoreFile::state | StoreFile::rewritten | StoreFile::not_quarantined},
    kInitializedFile{"INITIALIZED", StoreFile::rewritten},
    kDataSeenFile{"DATA_SEEN", StoreFile::rewritten},
    kRestoringFile{"RESTORING", StoreFile::state},
    kImportingFile{"IMPORTING", StoreFile::rewritten},
    kImportedFile{"IMPORTED", StoreFile::rewritten | StoreFile::scrubbed | StoreFile::optional},
    kExportedFile{"EXPORTED", StoreFile::rewritten | StoreFile::scrubbed | StoreFile::optional},
    kMemberStampFile{"MEMBER", StoreFile::in_log_dir},  // with etcd's flags
    kScrubFile{"SCRUB"},
    kBackupFile{"BACKUP"},
    kRecoveryRequestFile{"recovery-request"},
    kUnfinishedTreeFile{"diverged.part"},
    kChangeHistoryDirectory{"history"},
    kSpareSegmentFile{"spare.log"};  // only in dataLogDir

inline constexpr std::array kStoreFiles = {
    kLockFile, kFormatFile, kEpochsFile, kLineageFile, kBaseFile, kPlaceFile, kServerIdFile, kDamageFile,
    kInitializedFile, kRestoringFile, kImportingFile, kImportedFile, kExportedFile, kScrubFile, kBackupFile,
    kRecoveryRequestFile, kUnfinishedTreeFile, kChangeHistoryDirectory, kSpareSegmentFile, kMemberStampFile,
    kDataSeenFile, kDirectoryIdFile, kPairFile};
// clang-format on

// The operator creates it in dataDir or dataLogDir to declare a server new, as with Apache ZooKeeper.
inline constexpr StoreFile kInitializeFile{"initialize"};
// Marks seeded data whose open nodes only isolation protects. The store itself ignores it.
inline constexpr StoreFile kIsolatedFile{"ISOLATED"};

inline constexpr std::string_view kStoreName = "paddock";
inline constexpr std::string_view kAsidePrefix = "paddock-";
inline constexpr std::string_view kJavaName = "version-2";
inline constexpr std::string_view kQuarantinePrefix = "damaged-";
inline constexpr std::string_view kDivergedPrefix = "diverged-";
inline constexpr std::string_view kCheckpointPart = "checkpoint";
inline constexpr std::string_view kSnapshotPart = "snapshot";
inline constexpr std::string_view kWalPart = "wal";

// The server keeps such an entry of a store for the operator, and never moves or removes it.
inline bool is_quarantined(std::string_view name) {
  return name.starts_with(kQuarantinePrefix) || name.starts_with(kDivergedPrefix);
}

// The base to which `name` belongs, if it is a name of that part.
inline std::optional<uint64_t> base_of(std::string_view name, std::string_view part) {
  if (!name.starts_with(part)) return std::nullopt;
  name.remove_prefix(part.size());
  if (name.empty()) return 0;
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data() + 1, name.data() + name.size(), number);
  const bool is_number = name[0] == '.' && error == std::errc() && end == name.data() + name.size();
  return is_number ? std::optional(number) : std::nullopt;
}

// The directories of one store. They are equal unless there is a separate dataLogDir.
struct StoreDirectories {
  std::string data;
  std::string log;

  std::vector<std::string> distinct() const {
    return log == data ? std::vector{data} : std::vector{data, log};
  }
  StoreDirectories subdirectory(std::string_view name) const {
    return {fmt::format("{}/{}", data, name), fmt::format("{}/{}", log, name)};
  }
};

// Apache ZooKeeper's directories in dataDir and dataLogDir. Either may be absent.
using JavaDirectories = StoreDirectories;

inline std::string part_path(const std::string& directory, std::string_view part, uint64_t base) {
  return base == 0 ? fmt::format("{}/{}", directory, part) : fmt::format("{}/{}.{}", directory, part, base);
}
inline std::string checkpoint_directory(const StoreDirectories& directories, uint64_t base) {
  return part_path(directories.data, kCheckpointPart, base);
}
inline std::string snapshot_path(const StoreDirectories& directories, uint64_t base) {
  return part_path(directories.data, kSnapshotPart, base);
}
inline std::string wal_directory(const StoreDirectories& directories, uint64_t base) {
  return part_path(directories.log, kWalPart, base);
}

// In dataLogDir, it announces the segment that begins after `zxid` (log/log_retention.h).
inline std::string announcement_name(int64_t zxid) {
  return fmt::format("{:016x}.next", zxid);
}

// A server's dataDir and dataLogDir. Paths are compared as text; see resolve_dirs() in survey.h.
struct DataDirs {
  std::string data_dir;
  std::string log_dir = {};  // empty: data_dir

  bool has_log_dir() const { return !log_dir.empty() && log_dir != data_dir; }
  StoreDirectories roots() const { return {data_dir, has_log_dir() ? log_dir : data_dir}; }
  // The server's store, or the one that was set aside under that name.
  StoreDirectories store(std::string_view aside = {}) const {
    return roots().subdirectory(fmt::format("{}{}", aside.empty() ? kStoreName : kAsidePrefix, aside));
  }
  JavaDirectories java() const { return roots().subdirectory(kJavaName); }
  // The arguments that name these directories in a suggested command. `data_flag` is "--data-dir" for the
  // commands that have it. With `is_log_lost`, --log-dir names dataDir, which confirms that to a tool.
  std::string arguments(std::string_view data_flag = {}, bool is_log_lost = false) const {
    std::string data = fmt::format("{}{}{}", data_flag, data_flag.empty() ? "" : " ", shell_word(data_dir));
    if (!has_log_dir() && !is_log_lost) return data;
    const std::string log = "--log-dir " + shell_word(is_log_lost ? data_dir : log_dir);
    return data_flag.empty() ? log + " " + data : data + " " + log;
  }
};

}  // namespace paddock::store
