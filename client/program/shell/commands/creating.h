// The command `create`, with its variants that create missing parents (-p) or set an existing node
// (--or-set).
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

Command create_command();

}  // namespace paddock::client::shell
