// history purge PATH: removes the earlier values of a node from the change history of every server.
#pragma once

#include <string>

#include "client/program/shell/shell.h"

namespace paddock::client::shell {

// Tries every server, names each one that fails, and returns the exit code of the last failure.
// Requires: there is a session, and `path` is absolute.
ExitCode purge_history(Shell& shell, const Arguments& arguments, const std::string& path);

}  // namespace paddock::client::shell
