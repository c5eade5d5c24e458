// SeedArguments: what a simulator's command line says of seeds and of what is told about them.
#pragma once

#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <variant>
#include <vector>

namespace paddock::sim {

struct SimOption {
  std::string name;  // without dashes
  std::variant<bool*, int*, std::string*> target;
  std::string help;
};

// Prints the message, and exits with 2.
[[noreturn]] void reject_arguments(const std::string& message);

struct SeedArguments {
  uint64_t first = 1;
  uint64_t last = 100;
  bool trace = false;
  bool verbose = false;
  bool keep_going = false;

  // Reads the options of this object, and the simulator's own. Exits after --help or a mistake.
  void parse(int argc, char** argv, const char* summary, std::vector<SimOption> options);

  // Where everything is told as it happens, if anywhere; where the last lines are told before what broke.
  FILE* live() const { return trace ? stdout : nullptr; }
  FILE* on_violation() const { return trace || keep_going ? nullptr : stdout; }
  bool reports_each() const { return verbose || first == last; }
};

// "crash 7, pause 3": how many runs had what.
std::string coverage_text(const std::map<std::string, uint64_t>& runs);

}  // namespace paddock::sim
