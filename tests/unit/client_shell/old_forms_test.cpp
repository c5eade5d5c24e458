#include <catch2/catch.hpp>

#include "client/cli/connect.h"
#include "client/cli/parse.h"
#include "client/program/shell/command.h"
#include "client/program/shell/input/words.h"

namespace paddock::client::shell {
namespace {

struct Renewed {
  std::string remark;  // empty: none
  Arguments arguments;
};

Renewed renewed(std::string_view line) {
  const cli::Invocation parsed = cli::parse_line(command_table(), *split_words(line));
  return {parsed.warnings.empty() ? "" : parsed.warnings.back(), parsed.arguments};
}

}  // namespace

TEST_CASE("a word behind a path was once the wish for a watch") {
  for (const char* line : {"ls /a true", "get /a watch", "stat /a 1", "ls -s /a watch", "ls2 /a true"}) {
    INFO(line);
    const Renewed result = renewed(line);
    CHECK_FALSE(result.remark.empty());
    CHECK(result.arguments.count() == 1);
    CHECK(result.arguments.has("-w"));
  }
  CHECK(renewed("ls2 /a").arguments.has("-s"));
}

TEST_CASE("a number behind all others was once the version") {
  for (const char* line :
       {"set /a data 3", "delete /a 3", "setAcl /a world:anyone:r 3", "set /a -s data 3"}) {
    INFO(line);
    const Renewed result = renewed(line);
    CHECK_FALSE(result.remark.empty());
    CHECK(result.arguments.number("-v").value() == 3);
  }
  CHECK(renewed("delete /a -1").arguments.number("-v").value() == -1);
}

TEST_CASE("today's forms, and mistakes, stay as they are") {
  for (const char* line :
       {"ls /a", "ls -w /a", "ls /a /b", "set /a 3", "set /a two words", "set -v 1 /a data 3", "delete /a",
        "delete /a /b", "create /a b c 3", "ls /a true more", "getAcl /a true"}) {
    INFO(line);
    const Renewed result = renewed(line);
    CHECK(result.remark.empty());
  }
}

TEST_CASE("a port alone is one of this machine") {
  const auto servers = [](const std::string& text) {
    return cli::with_default_host(text, [](std::string_view) {});
  };
  CHECK(servers(":2181") == "127.0.0.1:2181");
  CHECK(servers("a:1,:2/x:y") == "a:1,127.0.0.1:2/x:y");
  for (const char* same : {"a:1", "a", "", "::1:2181", ":", ":x", "[::1]:2181", "/:1", "a:1, b:2"})
    CHECK(servers(same) == same);
}

}  // namespace paddock::client::shell
