// A script of the shell. The same text is also read as a path, a point in time and a list of servers.
#include <cstdio>
#include <memory>

#include "client/connect_string.h"
#include "client/program/shell/input/path_rules.h"
#include "client/program/shell/input/script_reader.h"
#include "client/program/shell/input/when.h"
#include "client/program/shell/input/words.h"
#include "client/program/shell/input/working_path.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
namespace shell = paddock::client::shell;

namespace {

constexpr size_t kMaxData = 1 << 20;

Status read_script(std::string& text) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> input(fmemopen(text.data(), text.size(), "r"),
                                                              std::fclose);
  shell::ScriptReader reader(input.get(), kMaxData);
  for (std::string line; reader.next(line);) {
    const auto words = shell::split_words(line);
    if (!words) return words.fault();
    PADDOCK_CHECK(shell::split_at_semicolons(*words).size() <= words->size(), "a command has no word");
  }
  return reader.fault() ? Status(*reader.fault()) : ok_status();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  std::string text(fuzz::text_of(data, size));
  fuzz::note(read_script(text));
  fuzz::note(shell::check_zookeeper_path(shell::resolve_path("/a", text), shell::PathUse::change), "path");
  fuzz::note(shell::parse_when(text, 1'800'000'000'000), "time");
  fuzz::note(client::parse_connect_string(text), "servers");
  return 0;
}
