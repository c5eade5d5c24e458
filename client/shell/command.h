// Command: one entry of the table that drives dispatch, help and completion.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/shell/arguments.h"
#include "client/shell/exit_code.h"

namespace paddock::client::shell {

class Shell;

inline constexpr FlagSpec kStatFlag{"-s", "", "also print the stat"};
// Commands that only read have it; the shell itself heeds it.
inline constexpr FlagSpec kFreshFlag{"--fresh", "",
                                     "linearizable read: include every write that was acknowledged before"};

struct Command {
  std::string_view name;
  std::string_view parameters = {};  // "PATH [DATA] [ACL]"
  std::string_view summary;          // one line
  std::vector<FlagSpec> flags = {};
  std::vector<std::string_view> examples = {};
  size_t least = 0;  // words besides flags
  size_t most = 0;
  size_t paths = 1;  // so many of its first words are znode paths: relative ones are resolved, all completed
  bool needs_session = true;  // false: works without a server
  ExitCode (*run)(Shell&, const Arguments&) = nullptr;
  bool places = false;         // it checks and resolves its paths itself, which may be places (place.h)
  std::string_view also = {};  // its name in zk-shell
  bool verbatim = false;       // its words are not searched for flags: they belong to its parts
  bool only_reads = false;     // it changes nothing, so an empty path may mean the working node
  std::vector<std::string_view> name_directories = {};  // instead of a path, it takes a name in one of these
};

inline constexpr size_t kAnyNumber = SIZE_MAX;

struct Family {
  std::string_view title;
  std::vector<Command> commands;
};

// One function for each family, in the file of that family.
Family reading_commands();
Family navigation_commands();
Family searching_commands();
Family writing_commands();
Family copying_commands();
Family comparing_commands();
Family editing_commands();
Family acl_commands();
Family watching_commands();
Family transaction_commands();
Family quota_commands();
Family cluster_commands();
Family health_commands();
Family maintenance_commands();
Family load_commands();
Family lookup_commands();
Family session_commands();
Family program_commands();

// A family from a room that this one does not know, behind all others. Requires: nobody has looked into the
// table yet.
void add_commands(Family family);
// All families, in the order of the help.
const std::vector<Family>& command_table();
// nullptr for an unknown name.
const Command* find_command(std::string_view name);
// "; did you mean 'ls'?" for an unknown name, or an empty string.
std::string suggest_command(std::string_view name);

// "ls [-s] [-w] [-R] PATH"
std::string usage_text(const Command& command);
// What `help` prints without and with the name of a command.
std::string help_text();
std::string help_text(const Command& command);

}  // namespace paddock::client::shell
