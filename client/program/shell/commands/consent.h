// A person's consent to what a command has said that it will do.
#pragma once

#include <string>

#include "client/program/shell/shell.h"

namespace paddock::client::shell {

// --yes, or the answer at the prompt. Requires: the command knows the flag --yes.
inline bool is_agreed(Shell& shell, const Arguments& arguments, bool uses_profile = true) {
  if (const ShellOptions& options = shell.options(); uses_profile && !options.profile.empty())
    shell.complain(fmt::format("Using the profile {} ({})", options.profile, options.servers));
  if (arguments.has("--yes")) return true;
  std::string answer;
  if (shell.read_line("Go on? Type yes: ", answer)) return answer == "yes";
  shell.complain("The command was not confirmed. To run it without this question, add --yes");
  return false;
}

}  // namespace paddock::client::shell
