// Applies protocol/config/owned_files.h to a server's directories. Every command that may write to them calls
// keep_owners() first, so that a run as root leaves nothing that the server's own user cannot change.
#pragma once

#include <filesystem>

#include "protocol/config/owned_files.h"
#include "server/etcd_entry/member_layout.h"
#include "server/store/directory/layout.h"

namespace paddock::recovery {

// The subdirectories are named too, because operators link them to other disks, and because a mount point
// above them often belongs to root.
inline void keep_owners(const store::DataDirs& dirs) {
  if (dirs.data_dir.empty()) return;
  if (const std::filesystem::path data = dirs.data_dir; data.filename() == etcd_entry::kMemberName)
    owned_files::keep_owner(data.parent_path());
  for (const store::StoreDirectories& pair : {dirs.roots(), dirs.store(), dirs.java()}) {
    owned_files::keep_owner(pair.data);
    owned_files::keep_owner(pair.log);
  }
  owned_files::trust_link(dirs.data_dir);
  owned_files::trust_link(dirs.log_dir);
}

}  // namespace paddock::recovery
