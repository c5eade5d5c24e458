// Leads the user from a deleted node to the point in the change history at which its subtree was complete.
//
// All functions require a session. Failure: a function that returns an exit code has printed the error.
#pragma once

#include <string>
#include <vector>

#include "client/program/shell/shell.h"
#include "client/versions.h"

namespace paddock::client::shell {

// For `restore --missing` without --at. Prints the moment that it has found. If `root` exists or the moment
// is uncertain, it prints the candidates and returns ExitCode::usage.
ExitCode find_point_before_deletion(Shell& shell, const std::string& root, PastPoint& point);

// Warns if the deletion of `root`'s subtree had already begun at `zxid`.
void warn_if_within_deletion(Shell& shell, const std::string& root, int64_t zxid);

// Prints the command that undoes the newest deletion in `changes`, if that node is still absent. `changes`
// are those of `root` or its subtree, newest first.
void suggest_undelete(Shell& shell, const std::string& root, const std::vector<NodeChange>& changes);

}  // namespace paddock::client::shell
