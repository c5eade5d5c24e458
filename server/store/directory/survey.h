// A survey of a server's directories: the facts from which plan.h decides. It only reads names and small
// files, and takes no lock. Beside a running server, its facts may come from different moments.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/contract.h"
#include "server/store/directory/base.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"
#include "server/store/java/java_continuation.h"
#include "server/store/java/java_manifest.h"

namespace paddock::store {

// The entries of one directory of a store.
struct Listing {
  bool exists = false;
  std::vector<std::string> names;  // sorted

  bool has(const StoreFile& file) const;
  bool has_part(std::string_view part) const;  // of some base
  // It has a checkpoint, or a file with the trait `state`, as dataDir does.
  bool has_state() const;
  // It has the log of some base, as dataLogDir does.
  bool has_log() const { return has_part(kWalPart); }
  // A server has stored something here, which may be incomplete. kFormatFile tells whether it was complete.
  bool has_data() const { return has(kFormatFile) || has_state() || has_log(); }
};

// A missing directory is no fault.
Result<Listing> list_directory(Env& env, const std::string& directory);

// The absolute path without symbolic links, and with a final slash. It need not exist.
std::string resolved_path(const std::string& path);
// The directories that these paths name. If both are one directory, both get the spelling of `data_dir`.
DataDirs resolve_dirs(const std::string& data_dir, const std::string& log_dir);
// The same for the arguments of a tool, where etcd's --data-dir stands for the dataDir inside it.
DataDirs locate_dirs(const std::string& data_dir, const std::string& log_dir);
// The directories in which a tool finds stores that have been set aside. Those of an etcd member's earlier
// layout are beside its dataDir.
std::vector<DataDirs> locate_asides(const DataDirs& dirs);

struct Survey {
  DataDirs dirs;
  DataDirs absolute_dirs;  // for suggested commands, which may run in another working directory
  StoreDirectories store;
  Listing data;
  Listing log;
  Status format = ok_status();  // a FORMAT file is invalid, or of a later version
  Result<Base> base = Base();
  Result<std::optional<Epochs>> epochs = std::optional<Epochs>();
  bool has_segments = false;      // the log of `base` has at least one
  bool has_orphaned_log = false;  // dataDir has no data, but dataLogDir has a log that was used
  bool is_mismatched = false;     // the directories belong to different stores (pair_file.h)
  std::string etcd_member;        // dataDir has no data, but this directory in it has
  bool is_copy = false;           // place_file.h
  std::string damage;             // the reason of a quarantine, until the server has recovered

  // Apache ZooKeeper's files.
  struct Java {
    bool data_exists = false;  // version-2 in dataDir
    bool log_exists = false;
    bool has_data = false;
    bool has_guard = false;
    bool is_unfinished_export = false;       // the guard files are still beside its data
    std::optional<ImportRecord> stale_copy;  // a copy has brought back the files of this import
    bool can_finish_import = false;
    std::string kept_on_volume;        // imported files inside version-2, if that is a mount point
    std::string newest_snapshot;       // its path
    Status placement = ok_status();    // snapshots or logs are in the wrong one of the two directories
    Status late_writes = ok_status();  // ZooKeeper has written since the import
  } java;

  std::set<int64_t> other_voters;  // a start adds them, through StoreOptions::other_voters

  // A start adds these when it has read the log and the checkpoint.
  Status loaded = ok_status();
  bool has_only_sessions = false;  // a standalone server's complete log opens sessions, and closes them all
  // After corruption: how far the store would reach as a copy of a running server (copy/live_copy.h).
  struct AsLiveCopy {
    Zxid last;
    std::string doubt;
  };
  std::optional<AsLiveCopy> as_live_copy;
  std::optional<JavaComparison> comparison;  // of ZooKeeper's data with this server's

  // 0 if there is none, or if it cannot be read.
  uint32_t current_epoch() const { return epochs ? epochs->value_or(Epochs()).current : 0; }
};

// A fault is an I/O error. Invalid contents are part of the result.
Result<Survey> survey_store(Env& env, const DataDirs& dirs, const StoreDirectories& store);

}  // namespace paddock::store
