// backup: saves the whole tree in a backup directory, and lists and verifies its backups.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

Command backup_command();

}  // namespace paddock::client::shell
