// The parser of the command line, of lines at the prompt and of scripts. It reads only $HOME.
//
// Flags may stand anywhere up to "--", and may be joined: "-se", "-v3", "--at=5". "-5", "-" and quoted words
// are not flags. A misspelled or misplaced flag is an error, and is never read as another flag or as data.
// Parsing continues after an error, so that a later --output or --help still applies.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/arguments.h"
#include "client/cli/command.h"

namespace paddock::client::cli {

struct Invocation {
  Arguments options;                 // the global ones
  std::string option_error;          // the first error in them, or empty
  std::optional<std::string> name;   // of the command, as typed
  const Command* command = nullptr;  // points into the table; null if the name is missing or unknown
  Arguments arguments;
  std::string error;  // the first error in the arguments, or empty
  // An error beside it means that -h may have been meant as data.
  bool wants_help = false;
  std::vector<std::string> warnings;  // about surplus arguments, and the forms of older versions of zkCli
  const FlagSpec* awaited = nullptr;  // the line ends where the value of this flag belongs
};

// `arguments` excludes the program's name.
Invocation parse_command_line(const CommandTable& table, const std::vector<std::string>& arguments);
// A line of the prompt or of a script, which has no global options.
Invocation parse_line(const CommandTable& table, const std::vector<Word>& words, bool is_lenient = false);
// Whether these global options ask for zkCli's tolerance: its commands ignore surplus arguments, and a piped
// script exits with the code of its last command.
bool is_lenient(const Arguments& options);
// Only flags and arguments, such as those of one operation of `multi`.
Result<Arguments> parse_flags(const std::vector<FlagSpec>& flags, const std::vector<Word>& words);

// Replaces the "~" of a local path that is "~" or begins with "~/". Fails for those if $HOME is not set.
Status expand_home(std::string& path);

// Reads true, yes, on and 1, and their opposites, in any letter case.
std::optional<bool> parse_switch(std::string_view text);

}  // namespace paddock::client::cli
