// Script: collects the steps that `paddock init` prints, and spells their paths and commands. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/program/init/plan.h"
#include "protocol/base/text.h"

namespace paddock::client::init {

class Script {
 public:
  // `directory` ends with a slash. `plan` receives the steps and warnings, and must outlive this object.
  Script(std::string directory, Plan& plan) : directory_(std::move(directory)), plan_(plan) {}

  // Consecutive commands with the same purpose form one step.
  void add(const std::string& purpose, std::string command);
  void add_note(std::string text) { plan_.steps.push_back({std::move(text), {}}); }
  // Runs install.sh for every member.
  void add_installs(const std::string& purpose, std::string_view option = {});
  // The same with a restart of those that need one. Warns if the ensemble is too small to serve meanwhile.
  void add_restarts(const std::string& purpose, std::string_view option = {});

  std::string path(const std::string& relative) const { return shell_word(directory_ + relative); }
  std::string install(const Server& server, std::string_view option = {}) const;
  std::string as_admin(const std::string& arguments) const;
  // "paddock init prod ARGUMENTS"
  std::string init(std::string_view arguments) const;

 private:
  const std::string directory_;
  Plan& plan_;
};

}  // namespace paddock::client::init
