// restore: brings a node, and what is below it, back to how they were.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

Command restore_command();

}  // namespace paddock::client::shell
