// The commands of `paddock` that work on a server's files or four-letter words.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::tools {

shell::Command init_command();
shell::Command log_command();
shell::Command snapshot_command();
shell::Command export_command();
shell::Command import_command();
shell::Command etcd_command();
shell::Command histories_command();
shell::Command word_command();

// All of them.
shell::Family file_commands();

}  // namespace paddock::client::tools
