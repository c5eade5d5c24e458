// `paddockd --dev`: the configuration and the temporary directory of a throw-away server.
//
// The directory is always a new one in $TMPDIR, and nothing else is ever removed. Test runners end their
// servers with SIGKILL, so a child process waits for this one's exit and removes what is left.
//
// Owner: the process, which has at most one such directory. After a failure, call remove_dev_directory().
#pragma once

#include <cstdint>
#include <string>

#include "server/config/config.h"
#include "server/config/settings/settings.h"

namespace paddock {

// Takes the arguments after --dev, creates the directory, and returns the command line for a start in it.
// Requires: the process has no other thread yet.
Result<config::CommandLine> prepare_dev_start(const config::CommandLine& given);

// The lines for standard output. `admin_port` is 0 if that port is closed.
std::string dev_announcement(const Settings& settings, uint16_t client_port, uint16_t admin_port);

// Call it immediately before the exit, on any thread. It does nothing without --dev.
void remove_dev_directory();

}  // namespace paddock
