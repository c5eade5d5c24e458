#include "client/program/offline/file_commands.h"

namespace paddock::client::tools {

shell::Family file_commands() {
  return {"Server files and diagnostics",
          {log_command(), snapshot_command(), export_command(), import_command(), histories_command(),
           etcd_command(), word_command(), init_command()}};
}

}  // namespace paddock::client::tools
