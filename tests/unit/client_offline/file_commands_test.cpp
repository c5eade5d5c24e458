#include "client/program/offline/file_commands.h"

#include <catch2/catch.hpp>

#include "client/cli/help.h"

namespace paddock::client::tools {

TEST_CASE("the shell lists and finds the commands on files once they are added, and asks no server for them") {
  shell::add_commands(file_commands());
  for (const char* name : {"log", "snapshot", "export"}) {
    INFO(name);
    const shell::Command* command = cli::find_command(shell::command_table(), name);
    REQUIRE(command != nullptr);
    CHECK_FALSE(command->needs_session);
    CHECK(command->paths == 0);
    CHECK(cli::help_text(shell::command_table()).find(command->summary) != std::string::npos);
    CHECK_FALSE(command->examples.empty());
  }
  CHECK(cli::usage_text(*cli::find_command(shell::command_table(), "log")) ==
        "log [--from ZXID] [--to ZXID] [--data] dump|verify FILE|DIRECTORY [DATADIR]");
}

}  // namespace paddock::client::tools
