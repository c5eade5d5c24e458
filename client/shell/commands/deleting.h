// The commands `delete` and `deleteall`.
#pragma once

#include "client/shell/command.h"

namespace paddock::client::shell {

Command delete_command();
Command deleteall_command();

}  // namespace paddock::client::shell
