// The command table of `paddock`. client/cli/command.h describes an entry.
#pragma once

#include "client/cli/arguments.h"
#include "client/cli/command.h"
#include "client/program/shell/exit_code.h"

namespace paddock::client::shell {

using cli::Arguments, cli::Command, cli::Family, cli::FlagSpec, cli::Word;
using cli::kAnyNumber, cli::kDigestFlag, cli::parse_number;

inline constexpr FlagSpec kStatFlag{"-s", "", "also print the stat"};
// For commands that only read. The shell applies it.
inline constexpr FlagSpec kFreshFlag{"--fresh", "",
                                     "linearizable read: include every write that was acknowledged before"};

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

// Appends the family of another module. Requires: nobody has read the table yet.
void add_commands(Family family);
// All families, in the order of the help.
const cli::CommandTable& command_table();

}  // namespace paddock::client::shell
