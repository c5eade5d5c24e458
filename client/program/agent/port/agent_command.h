// The command line of `paddock agent`.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::agent {

client::shell::Family agent_commands();

}  // namespace paddock::agent
