// Where Apache ZooKeeper's files are kept after an import, and how they are recognized when they return.
//
// version-2 becomes version-2.imported, or version-2.imported.<n> if that name is taken. If version-2 is a
// mount point, that directory is created inside it, so that the files stay on their volume.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/store/env.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_manifest.h"

namespace paddock::store {

inline constexpr char kFirstImportSuffix[] = ".imported";

// The directory with the files that were kept under `suffix`. It need not exist.
std::string kept_directory(Env& env, const std::string& version_2, const std::string& suffix);
JavaDirectories kept_directories(Env& env, const JavaDirectories& java, const ImportRecord& record);

// Moves ZooKeeper's files out of `version_2`, if that exists. Durable when it returns. After a failure, a
// call with the same suffix moves the rest. Until then ZooKeeper finds its whole state, or no snapshot.
Status keep_java_files(Env& env, const std::string& version_2, const std::string& suffix);

// Whether there is one snapshot and no other file of ZooKeeper's, as a restore leaves it.
Result<bool> is_lone_snapshot(Env& env, const JavaDirectories& java);
// Whether the newest snapshot is one that `record` lists, and no file holds a later transaction than that
// import has read. Names, sizes and contents count, and times do not.
Result<bool> is_recorded_import(Env& env, const JavaDirectories& java, ImportRecord record);
// The same for the files of any earlier import that are still kept.
Result<bool> is_kept_import(Env& env, const JavaDirectories& java);

}  // namespace paddock::store
