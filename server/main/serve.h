// The life of the server process: it opens the store, runs the event loop, and exits.
#pragma once

#include <string>

#include "server/config/config.h"
#include "server/etcd_entry/start/etcd_command.h"

namespace paddock {

// ZooKeeper's exit codes where it has one for the same.
enum ExitCode { kFinished = 0, kUnexpected = 1, kBadInvocation = 2, kBadDataDirectory = 3, kDiskFault = 10 };

// Runs on the main thread until a shutdown. Once the log is open, a failure exits the process.
int start_server(const config::CommandLine& command_line, const EtcdStart& etcd = {}, bool is_dev = false);
// Writes and flushes standard output. Returns an ExitCode.
int print_output(const std::string& text);
// Flushes the log first. Any thread may call it.
[[noreturn]] void exit_program(ExitCode code);

}  // namespace paddock
