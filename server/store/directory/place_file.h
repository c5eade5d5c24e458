// PLACE: when this file was made, written into it. In a directory that was copied, or put back from a backup,
// the file is a younger one: what lies beside it may be older than what its server has acknowledged since. A
// volume that is copied block by block is not told from its original.
// On a file system without birth times, the file records their absence, which reveals a copy that has one.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

// False for a directory that does not know its place, and for a file system that does not tell.
Result<bool> is_copy(Env& env, const std::string& directory);
// From now on it is a copy. Durable when it returns.
Status note_copy(Env& env, const std::string& directory);
// From now on it is no copy. Durable when it returns.
Status note_place(Env& env, const std::string& directory);

}  // namespace paddock::store
