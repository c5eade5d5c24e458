#include "client/program/init/script.h"

#include "client/program/init/files.h"
#include "protocol/base/text.h"

namespace paddock::client::init {

void Script::add(const std::string& purpose, std::string command) {
  if (plan_.steps.empty() || plan_.steps.back().purpose != purpose) add_note(purpose);
  plan_.steps.back().commands.push_back(std::move(command));
}

void Script::add_installs(const std::string& purpose, std::string_view option) {
  for (const Server& server : plan_.inventory.members()) add(purpose, install(server, option));
}

void Script::add_restarts(const std::string& purpose, std::string_view option) {
  add_installs(purpose, fmt::format("--restart --if-needed{}{}", option.empty() ? "" : " ", option));
  if (plan_.inventory.voter_count() < 3)
    plan_.warnings.emplace_back("With fewer than three voters, each restart interrupts the service");
}

std::string Script::install(const Server& server, std::string_view option) const {
  return fmt::format("sh {} {}{}root@{}", path(server_directory(server) + "/install.sh"), option,
                     option.empty() ? "" : " ", server.host);
}

// With the profile spelled out, a command cannot reach another ensemble that the environment selects.
std::string Script::as_admin(const std::string& arguments) const {
  return fmt::format("paddock --profile {} {}", path(kAdminProfile), arguments);
}

std::string Script::init(std::string_view arguments) const {
  const std::string_view name(directory_.data(), directory_.size() - (directory_ == "/" ? 0 : 1));
  return fmt::format("paddock init {} {}", shell_word(name), arguments);
}

}  // namespace paddock::client::init
