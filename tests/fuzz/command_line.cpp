// The arguments of `paddock`, one per line. An accepted command gets what its table entry promises.
#include "client/cli/help.h"
#include "client/program/shell/command.h"
#include "protocol/base/text.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
using namespace paddock::client;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto words = split(fuzz::text_of(data, size), '\n');
  const cli::Invocation line = cli::parse_command_line(shell::command_table(), {words.begin(), words.end()});
  fuzz::note(line.error.empty());
  cli::complete_word(shell::command_table(), cli::global_options(), line, words.back());
  if (line.command == nullptr || line.wants_help || !line.error.empty()) return 0;
  const size_t count = line.arguments.count();
  PADDOCK_CHECK(line.command->run != nullptr && count >= line.command->least && count <= line.command->most,
                "{} is accepted with {} arguments", line.command->name, count);
  return 0;
}
