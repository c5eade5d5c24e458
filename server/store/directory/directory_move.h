// Moving directories that rename(2) rejects. An overlay file system cannot rename a directory of a lower
// layer, such as data that is built into a container image, and no file system renames a mount point.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

// The cause of a failed Env::rename() of a directory. Nothing has changed, and its files can be renamed.
bool is_in_lower_layer(const Fault& fault);
bool is_mount_point(const Fault& fault);

// Env::rename() that also moves a directory of a lower layer. The caller syncs both parent directories.
//
// `to` appears complete or not at all, and `from` stays complete until then. A failure after that leaves a
// part of `from`, without its file FORMAT, so that no server starts on it. New directories belong to this
// process's user.
Status move_entry(Env& env, const std::string& from, const std::string& to);

// Calls move_entry(), and then syncs the parent of `to` before the parent of `from`.
Status move_durably(Env& env, const std::string& from, const std::string& to);

}  // namespace paddock::store
