// The program `paddock`: the shell, and the tools that come with it.
#include "client/program/agent/port/agent_command.h"
#include "client/program/offline/etcd_snapshot_source.h"
#include "client/program/offline/file_commands.h"
#include "client/program/offline/offline_restore.h"
#include "client/program/shell/backups/backup_restore.h"
#include "client/program/shell/command.h"
#include "client/program/shell/shell_main.h"

int main(int argc, char** argv) {
  paddock::client::shell::add_commands(paddock::agent::agent_commands());
  paddock::client::shell::add_commands(paddock::client::tools::file_commands());
  paddock::client::shell::set_offline_restore(paddock::client::tools::restore_offline);
  paddock::client::shell::set_file_converter(paddock::client::tools::convert_etcd_snapshot);
  return paddock::client::shell::shell_main(std::vector<std::string>(argv + 1, argv + argc));
}
