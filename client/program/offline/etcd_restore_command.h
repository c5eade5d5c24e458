// etcd restore: checks the arguments of the subcommand and runs the restore that they ask for.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::tools {

// Requires: the first word of `arguments` is "restore".
shell::ExitCode run_etcd_restore(shell::Shell& shell, const shell::Arguments& arguments);

}  // namespace paddock::client::tools
