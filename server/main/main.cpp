// paddockd: one Paddock server.
#include <cstdio>
#include <exception>

#include "server/main/program.h"
#include "server/main/serve.h"
#include "server/system/process.h"

int main(int argc, char** argv) {
  paddock::prepare_process();
  try {
    const int code = paddock::run_program(argv[0], std::vector<std::string>(argv + 1, argv + argc));
    paddock::exit_program(static_cast<paddock::ExitCode>(code));
  } catch (const std::exception& error) {
    std::fprintf(stderr, "paddockd: unexpected: %s\n", error.what());
    return paddock::kUnexpected;
  }
}
