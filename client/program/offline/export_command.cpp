// export: a stopped server's data, for Apache ZooKeeper; what `paddockd --export` does.
#include "client/program/offline/file_commands.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/shell.h"
#include "server/inspect/data_place.h"
#include "server/inspect/overlay_env.h"
#include "server/recovery/ownership.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_export.h"
#include "server/store/java/java_process.h"

namespace paddock::client::tools {
namespace {

using shell::Arguments;
using shell::ExitCode;
using shell::Shell;

constexpr const char* kExportAdvice = "to save znodes in a file, use 'cp -r PATH json:FILE' or 'backup DIR'";

ExitCode run_export(Shell& shell, const Arguments& arguments) {
  // The user may have given a znode, and a directory such as /app may exist too.
  const auto refuse = [&](const Fault& fault) {
    return shell.fail(ExitCode::refused, fmt::format("{}\nexport reads a stopped server's dataDir; {}",
                                                     fault.message, kExportAdvice));
  };
  const store::DataDirs dirs = store::locate_dirs(arguments.at(0), arguments.text("--log-dir"));
  store::StoreOptions source;
  source.data_dir = dirs.data_dir;
  source.data_log_dir = dirs.log_dir;
  // The data may be a backup that nobody may write to.
  const auto kept = inspect::keep_unused(dirs.store().data);
  if (!kept.ok()) return refuse(kept.fault());
  if (Status unused = store::expect_no_java_server(source.data_dir, source.data_log_dir); !unused.ok()) {
    return shell.fail(ExitCode::refused, unused.fault().message);
  }
  recovery::keep_owners({arguments.at(1)});
  inspect::OverlayEnv unchanged;
  const auto made = store::export_to_java(unchanged, source, {}, store::posix_env(), arguments.at(1));
  if (!made.ok()) return refuse(made.fault());
  const std::string target = store::DataDirs{arguments.at(1)}.java().data;
  shell.out().show(fmt::format("{}: a snapshot of {} nodes at zxid 0x{:x}, log up to 0x{:x}", target,
                               made->nodes, made->snapshot.value, made->last.value),
                   {{"path", target},
                    {"nodes", made->nodes},
                    {"snapshot", shell::hex_text(made->snapshot.value)},
                    {"last", shell::hex_text(made->last.value)}});
  shell.complain("Do not start this server on its data again while a server uses the copy");
  if (const std::string advice = made->advice(); !advice.empty()) shell.complain(advice);
  return ExitCode::ok;
}

}  // namespace

shell::Command export_command() {
  return {
      .name = "export",
      .parameters = "DATADIR TARGET",
      .summary = "write a stopped server's data to TARGET/version-2 in Apache ZooKeeper's format",
      .flags = {{"--log-dir", "DIR", "the server's dataLogDir, if it differs from DATADIR"}},
      .examples = {"export /var/lib/paddock /var/lib/zookeeper"},
      .least = 2,
      .most = 2,
      .paths = 0,
      .needs_session = false,
      .run = run_export,
      .details = "Unlike 'paddockd --export', it writes nothing to DATADIR.",
      .is_offline = true,
      .count_advice = kExportAdvice,
  };
}

}  // namespace paddock::client::tools
