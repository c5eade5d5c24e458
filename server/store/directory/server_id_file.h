// ID: the id of the ensemble member that last ran in a data directory. It lets the server start when myid has
// disappeared, for example because it was a symbolic link that belonged to an uninstalled package.
#pragma once

#include <optional>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

// Nothing if the file is missing, unreadable or corrupt.
std::optional<ServerId> read_server_id(Env& env, const std::string& directory);
// Durable when it returns. Requires: the directory is locked.
Status write_server_id(Env& env, const std::string& directory, ServerId id);

}  // namespace paddock::store
