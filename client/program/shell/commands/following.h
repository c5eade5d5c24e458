// watch --from WHEN PATH: what has happened since then, and then as it happens.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client/program/shell/shell.h"

namespace paddock::client::shell {

inline constexpr FlagSpec kFromPointFlag{
    "--from", "WHEN",
    "stream every change since WHEN (\"10 min ago\", 14:30 or a zxid), with old and new values"};

// Runs `command` with sh, and with what has happened in its environment.
void run_for_event(Shell& shell, std::string_view event, const std::string& path, int64_t zxid,
                   const std::string& command);

// Up to `limit` changes, and the rest of the last transaction. `command`: run for each; empty: print it.
ExitCode follow_changes(Shell& shell, const Arguments& arguments, int64_t limit, const std::string& command);

}  // namespace paddock::client::shell
