// A file from `etcdctl snapshot save`, or etcd's member/snap/db, as the source of an import or a restore.
// The functions show progress and warnings in the shell. Ctrl-C ends them with a fault.
#pragma once

#include <memory>
#include <string>

#include "client/program/shell/backups/backup_choice.h"
#include "protocol/etcd_snapshot/snapshot_file.h"
#include "znode/state.h"

namespace paddock::client::tools {

// Judges only by the first bytes.
bool is_etcd_snapshot(const std::string& path);

// Honors --skip-hash-check. Fails for a member's database whose WAL has later writes.
Result<std::unique_ptr<etcd_snapshot::SnapshotFile>> open_etcd_snapshot(shell::Shell& shell,
                                                                        const shell::Arguments& arguments,
                                                                        const std::string& path);

// The file of --from as a tree. Its nodes have the file's modification time, because a snapshot records none.
Result<std::unique_ptr<znode::State>> load_etcd_snapshot(shell::Shell& shell,
                                                         const shell::Arguments& arguments);

// The same as a backup in memory, for shell::set_file_converter().
Result<shell::ConvertedFile> convert_etcd_snapshot(shell::Shell& shell, const shell::Arguments& arguments);

}  // namespace paddock::client::tools
