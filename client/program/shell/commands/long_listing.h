// `ls -l`: one row for each child of a node, or with -R for each node of a subtree, with fields of its stat.
#pragma once

#include <string>

#include "client/program/shell/command.h"

namespace paddock::client::shell {

// `arguments` are those of `ls`, and `path` is absolute. Requires: a session.
ExitCode list_long(Shell& shell, const Arguments& arguments, const std::string& path);

}  // namespace paddock::client::shell
