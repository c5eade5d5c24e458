// Where a shell's lines come from: a script, the words of the calling shell, a person at a terminal.
#pragma once

#include <string>
#include <vector>

#include "client/program/shell/input/notices.h"
#include "client/program/shell/shell.h"

namespace paddock::client::shell {

// Which failed commands end a script.
enum class StopAt {
  none,
  unfinished,  // all but those whose work was already done (cli::Command::already_done)
  any,
};

// Lines from standard input. The code of the last failure, or of the last command if the shell is lenient.
ExitCode run_input(Shell& shell, StopAt stop);
// The lines of all `scripts`. The code of the last failure.
ExitCode run_scripts(Shell& shell, const std::vector<std::string>& scripts, StopAt stop);
// One command; what else it wants to read comes from standard input.
ExitCode run_command(Shell& shell, const cli::Invocation& invocation);
// Until the person leaves.
ExitCode run_prompt(Shell& shell, Notices& notices);

}  // namespace paddock::client::shell
