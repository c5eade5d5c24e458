#include "client/program/shell/server_conflict.h"

#include <algorithm>

#include "client/program/shell/ensemble/ensemble.h"

namespace paddock::client::shell {
namespace {

// paddock-backup.service always sets PADDOCK_SERVER, and lets a profile in backup.env replace it. It is
// recognized by a variable of its own, so that copies of an earlier release's unit are too.
bool is_backup_unit(const cli::Command* command) {
  return command != nullptr && command->name == "backup" && !cli::variable("BACKUP_KEEP_DAYS").empty();
}

bool name_one_tree(const std::string& variable, const std::string& profile) {
  const auto parse = [](const std::string& text) {
    return parse_connect_string(cli::with_default_host(text, [](std::string_view) {}));
  };
  const auto ours = parse(variable);
  const auto theirs = parse(profile);
  if (!ours || !theirs || (!ours->chroot.empty() && ours->chroot != theirs->chroot)) return false;
  if (std::ranges::find_first_of(ours->hosts, theirs->hosts) != ours->hosts.end()) return true;
  return std::ranges::any_of(same_endpoints(theirs->hosts, ours->hosts),
                             [](const auto& match) { return match.has_value(); });
}

}  // namespace

std::string server_conflict(const cli::Profile& profile, const cli::Arguments& options,
                            const cli::Command* command) {
  const std::string variable = cli::variable("PADDOCK_SERVER");
  if (variable.empty() || profile.is_default || options.has("--profile") || options.has("--server"))
    return {};
  if (is_backup_unit(command)) return {};
  const std::string servers = profile.settings.text("--server");
  if (name_one_tree(variable, servers)) return {};
  return fmt::format("PADDOCK_PROFILE selects {} ({}), and overrides PADDOCK_SERVER={}", servers,
                     profile.path, variable);
}

}  // namespace paddock::client::shell
