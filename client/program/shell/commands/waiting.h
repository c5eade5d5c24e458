// The command `wait-ready`: waits until each named server serves clients.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

Command wait_ready_command();

}  // namespace paddock::client::shell
