// The options of `paddock` itself, which come before the command. One table drives parsing, --help,
// completion and the manual page. Pure.
//
// Invariant: a word is used as what it says, or it is rejected. A misspelled or misplaced option is never
// read as another option, as a value or as data.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::client::shell {

struct GlobalOption {
  std::string_view name;    // "--server"
  std::string_view letter;  // "-s", or empty
  std::string_view value;   // "SERVERS", or empty for an option without a value
  std::string_view help;
  bool zkcli_spelling = false;  // also accepted with one dash: "-server"
  bool security = false;        // selects TLS or a login
};

std::span<const GlobalOption> global_options();
// Finds an option by any of its exact spellings. Returns nullptr for another word.
const GlobalOption* find_global_option(std::string_view word);

struct GivenOption {
  const GlobalOption* option = nullptr;
  std::string value;
};

// A command line, split into the options of `paddock` and the command with its arguments.
struct Invocation {
  std::vector<GivenOption> options;
  std::vector<std::string> command;

  // `name` is the long name. text() is empty if the option was not given.
  bool has(std::string_view name) const;
  std::string text(std::string_view name) const;
  std::vector<std::string> all(std::string_view name) const;
};

// `arguments` excludes the program's name. --output, --read-only and the options for TLS and SASL are also
// taken from after the command, up to "--".
Result<Invocation> split_invocation(const std::vector<std::string>& arguments);

// Rejects `create /a -s host:2181` and similar commands, in which -s would be read as a flag of the command
// and the command would run on the default server.
Status check_server_option_placement(const std::vector<std::string>& command);

}  // namespace paddock::client::shell
