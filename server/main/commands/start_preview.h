// The part of `paddockd --check` that concerns files: the plan of a start, and the permissions that it needs.
// It changes nothing, and works beside a running server.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/store/store.h"
#include "znode/options.h"

namespace paddock {

// Returns lines for the operator, or the fault with which the start would fail. If the directories belong to
// another user, who is probably the server's, a lack of permission is no fault.
Result<std::string> preview_start(const store::StoreOptions& options, const znode::Options& tree);

// Fails unless the server could write the file `path`, or create it. `creates_parents`: it would create its
// directory.
Status expect_writable(const std::string& path, bool creates_parents);

}  // namespace paddock
