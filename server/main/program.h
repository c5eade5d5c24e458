// The command line of paddockd: runs a command, or starts the server. Threads: the main thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace paddock {

// `program` is argv[0]. Returns an ExitCode (serve.h), or one of etcd's.
int run_program(std::string_view program, std::vector<std::string> arguments);

}  // namespace paddock
