#include "client/program/offline/etcd_restore_command.h"

#include "client/program/offline/etcd_undo.h"
#include "client/program/shell/backups/backup_choice.h"
#include "client/program/shell/backups/backup_restore.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/shell.h"

namespace paddock::client::tools {

shell::ExitCode run_etcd_restore(shell::Shell& shell, const shell::Arguments& arguments) {
  if (arguments.count() > 1)
    return shell.wrong_usage(fmt::format("etcd restore: unexpected argument '{}'", arguments.at(1)));
  if (arguments.has("--skip-hash-check") && !shell::is_from_file(arguments))
    return shell.wrong_usage("--skip-hash-check belongs to etcd import, or to --from with a file");
  if (arguments.has(kPrefixFlag.name) || arguments.has(kAllKeysFlag.name))
    return restore_etcd_prefix(shell, arguments);
  for (const char* const flag : {"--dry-run", "--missing", "--all", "--include-held"}) {
    if (arguments.has(flag)) return shell.wrong_usage(fmt::format("etcd restore: {} needs --prefix", flag));
  }
  if (!arguments.has(shell::kFromFlag.name))
    return shell.wrong_usage(
        "etcd restore: give --prefix and --at, or the directory of the backups with --from");
  return shell::restore_etcd_from_backup(shell, arguments);
}

}  // namespace paddock::client::tools
