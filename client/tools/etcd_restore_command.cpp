#include "client/tools/etcd_restore_command.h"

#include "client/shell/backups/backup_restore.h"
#include "client/shell/backups/flags.h"
#include "client/shell/shell.h"

namespace paddock::client::tools {

shell::ExitCode run_etcd_restore(shell::Shell& shell, const shell::Arguments& arguments) {
  if (arguments.count() > 1)
    return shell.wrong_usage(fmt::format("etcd restore: unexpected argument '{}'", arguments.at(1)));
  for (const char* const flag : {"--dry-run", "--skip-hash-check"}) {
    if (arguments.has(flag)) return shell.wrong_usage(fmt::format("{} belongs to etcd import", flag));
  }
  if (!arguments.has(shell::kFromFlag.name))
    return shell.wrong_usage("etcd restore: --from is missing; give the directory of the backups");
  return shell::restore_etcd_from_backup(shell, arguments);
}

}  // namespace paddock::client::tools
