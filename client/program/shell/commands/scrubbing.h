// The command `scrub`: makes running servers verify their data, and waits for the result.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

Command scrub_command();

}  // namespace paddock::client::shell
