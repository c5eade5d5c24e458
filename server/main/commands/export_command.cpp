#include "server/main/commands/export_command.h"

#include <filesystem>

#include "server/config/config.h"
#include "server/config/settings/settings.h"
#include "server/logging/logger.h"
#include "server/recovery/ownership.h"
#include "server/startup/recorded_id.h"
#include "server/startup/start_checks.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_export.h"
#include "server/system/start_patience.h"

namespace paddock {
namespace {

struct Source {
  store::StoreOptions store;
  znode::Options znode;
  size_t max_buffer = 0;  // 0: unknown
};

Result<Source> source_of(const std::string& argument) {
  std::error_code ignored;
  if (std::filesystem::is_directory(argument, ignored)) {
    Source source;
    source.store.data_dir = store::locate_dirs(argument, {}).data_dir;
    return source;
  }
  const auto config = config::load_config({{argument}, "", "", recorded_server_id});
  if (!config) return config.fault();
  const auto settings = settings_of(*config);
  if (!settings) return settings.fault();
  return Source{settings->store, settings->znode, static_cast<size_t>(settings->clients.max_frame)};
}

}  // namespace

Result<std::string> run_export(const std::vector<std::string>& arguments) {
  if (arguments.size() != 2) return make_fault("--export needs ZOO_CFG or DATADIR, and a target directory");
  auto source = source_of(arguments[0]);
  if (!source) return source.fault();
  recovery::keep_owners(source->store.dirs());
  recovery::keep_owners({arguments[1]});
  source->store.lock_patience = {kStartPatience, [](std::string_view what) {
                                   logging::print_to_terminal(fmt::format("{}; waiting", what));
                                 }};
  if (auto unused = expect_unused_directories(source->store); !unused) return unused.fault();
  const auto exported = store::export_to_java(store::posix_env(), source->store, source->znode, arguments[1]);
  if (!exported) return exported.fault();
  const std::string advice = exported->advice(source->max_buffer);
  return fmt::format(
      "{}/version-2: a snapshot of {} nodes at zxid 0x{:x}, log up to 0x{:x}. Do not start this server on "
      "its data "
      "again while a server uses the copy.\n{}",
      arguments[1], exported->nodes, exported->snapshot.value, exported->last.value,
      advice.empty() ? "" : advice + ".\n");
}

}  // namespace paddock
