// The types of the command table, and the global options of `paddock`. Parsing (parse.h), and help, the
// manual page and completion (help.h) all derive from them. Pure; the texts of a table must be string
// literals.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "protocol/base/error_code.h"

// This module only passes them on.
namespace paddock::client::shell {
class Shell;
enum class ExitCode : int;
}  // namespace paddock::client::shell

namespace paddock::client::cli {

class Arguments;

enum FlagTrait : unsigned {
  kRepeated = 1,
  kRequired = 2,
  kOneDash = 4,    // also has zkCli's spelling: "-server"
  kInherited = 8,  // a global option that may also follow the command
  kSecurity = 16,  // selects TLS or a login
};

struct FlagSpec {
  std::string_view name;   // "-v"
  std::string_view value;  // "VERSION", or empty for a flag without a value
  std::string_view help;
  std::string_view alias = {};
  unsigned traits = 0;

  bool is(FlagTrait trait) const { return (traits & trait) != 0; }
  bool operator==(const FlagSpec&) const = default;
};

// Every command takes it, also at the prompt, and the shell then stays logged in. A command that lists it
// applies the login itself.
inline constexpr FlagSpec kDigestFlag{
    "--digest", "USER", "log in with the digest scheme and the password in $PADDOCK_PASSWORD", "", kSecurity};

inline constexpr size_t kAnyNumber = SIZE_MAX;

// Whether "--" introduces a program to run. Otherwise it only ends the flags.
enum class Child { none, optional, required };

struct Command {
  std::string_view name;             // of a subcommand: "service list"
  std::string_view parameters = {};  // "PATH [DATA] [ACL]"
  std::string_view summary;          // one line
  std::vector<FlagSpec> flags = {};  // they hide global options of the same name
  std::vector<std::string_view> examples = {};
  size_t least = 0;  // arguments besides flags
  size_t most = 0;
  size_t paths = 1;           // this many leading arguments are znode paths, to resolve and to complete
  bool needs_session = true;  // the shell connects before `run`
  shell::ExitCode (*run)(shell::Shell&, const Arguments&) = nullptr;
  bool places = false;         // it checks and resolves its paths itself
  std::string_view also = {};  // an alias
  bool verbatim = false;       // unknown flags are arguments
  bool only_reads = false;     // it changes nothing, so an empty path may mean the working node
  std::vector<std::string_view> name_directories = {};  // instead of a path, it takes a name in one of these
  // It takes over the process and its signals, so it runs neither at the prompt nor in a script.
  bool is_program = false;
  Child child = Child::none;
  int usage_code = 2;             // the exit code for invalid arguments
  std::string_view details = {};  // paragraphs for its help
  const std::vector<Command>* subcommands = nullptr;
  bool is_offline = false;             // it never contacts a server, so no profile is read for it
  std::string_view count_advice = {};  // follows "too many arguments"
  bool (*is_offline_with)(const Arguments&) = nullptr;  // as is_offline, for some arguments
  // Whether it deletes or overwrites a whole subtree of the shell's own ensemble. The shell refuses that if
  // it may have reached the wrong tree (server_conflict.h), or if a path ends with a slash. Null: never.
  bool (*destroys)(const Arguments&) = nullptr;
  // The error which means that its work was already done. A script continues after it, so that the script
  // can be repeated.
  ErrorCode already_done = ErrorCode::ok;
};

struct Family {
  std::string_view title;
  std::vector<Command> commands;
};
using CommandTable = std::vector<Family>;

const std::vector<FlagSpec>& global_options();

// These accept every exact spelling, and return nullptr for another word.
const FlagSpec* find_flag(const std::vector<FlagSpec>& flags, std::string_view word);
const Command* find_command(const CommandTable& table, std::string_view word);

std::vector<std::string_view> command_names(const CommandTable& table);
// "list" for "service list", in the order of `subcommands`.
std::vector<std::string_view> subcommand_names(const Command& command);

}  // namespace paddock::client::cli
