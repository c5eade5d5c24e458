#include <catch2/catch.hpp>

#include "client/cli/parse.h"
#include "client/program/shell/commands/create_arguments.h"
#include "client/program/shell/input/words.h"

namespace paddock::client::shell {
namespace {

const std::vector<FlagSpec> kFlags = {
    {"-s", "", ""}, {"-e", "", ""}, {"-c", "", ""}, {"-t", "MS", ""}, {"-v", "N", ""}};

Result<Arguments> parse(std::string_view line) {
  return cli::parse_flags(kFlags, *split_words(line));
}

}  // namespace

TEST_CASE("flags may stand anywhere and take their values") {
  const auto arguments = parse("/a -v 3 data -s");
  REQUIRE(arguments.ok());
  CHECK(arguments->count() == 2);
  CHECK(arguments->at(1) == "data");
  CHECK(arguments->has("-s"));
  CHECK_FALSE(arguments->has("-e"));
  CHECK(arguments->number("-v").value() == 3);
  CHECK_FALSE(arguments->number("-t").value().has_value());
}

TEST_CASE("negative numbers, quoted words and what follows -- are no flags") {
  CHECK(parse("/a -5")->at(1) == "-5");
  CHECK(parse("/a -")->at(1) == "-");
  CHECK(parse("/a '-s'")->at(1) == "-s");
  CHECK(parse("-- /a -x")->at(1) == "-x");
}

TEST_CASE("flags may be written together, and their values behind them") {
  const auto both = parse("-se /a");
  REQUIRE(both.ok());
  CHECK((both->has("-s") && both->has("-e") && both->count() == 1));
  for (const char* line : {"/a -v3", "/a -v=3", "/a -sv 3", "/a -sv3"}) {
    INFO(line);
    const auto arguments = parse(line);
    REQUIRE(arguments.ok());
    CHECK(arguments->number("-v").value() == 3);
    CHECK(arguments->count() == 1);
  }
  CHECK(parse("/a -sx").fault().message == "unknown flag -sx");
  CHECK(parse("/a -sv").fault().message == "-v needs a value: -v N");
}

TEST_CASE("an unknown flag, a missing or a second value and a value that is no number are refused by name") {
  CHECK(parse("/a -x").fault().message == "unknown flag -x");
  CHECK(parse("/a -v 1 -v 2").fault().message == "-v is given twice");
  CHECK(parse("/a -v").fault().message == "-v needs a value: -v N");
  CHECK(parse("/a -v x")->number("-v").fault().message == "-v needs a whole number, not 'x'");
  CHECK_FALSE(version_of(*parse("/a -v 99999999999")).ok());
}

TEST_CASE("an option of paddock or another flag is not read as letters or as a value") {
  CHECK(parse("/a -tls").fault().message ==
        "unknown flag -tls; the option --tls of paddock must come before the command");
  CHECK_FALSE(parse("/a -timeout 5").ok());
  for (const char* next : {"-s", "-se", "-t5", "-t=5", "-h", "--tls", "--digest=ann"}) {
    INFO(next);
    CHECK(parse(std::string("/a -v ") + next).fault().message ==
          "-v needs a value: -v N; write -v=N if the value looks like an option");
  }
  for (const char* value : {"-1", "-", "-x", "-second*", "--other"})
    CHECK(parse(std::string("/a -v ") + value)->text("-v") == value);
  CHECK(parse("/a -v '-s'")->text("-v") == "-s");
  CHECK(parse("/a -v=-s")->text("-v") == "-s");
}

TEST_CASE("a count is not negative") {
  CHECK(parse("/a -v 3")->count_of("-v", 7).value() == 3);
  CHECK(parse("/a")->count_of("-v", 7).value() == 7);
  CHECK_FALSE(parse("/a -v -1")->count_of("-v", 7).ok());
}

TEST_CASE("create's flags choose the kind of node, and impossible kinds are refused") {
  CHECK(create_options(*parse("/a"), 2)->mode == CreateMode::persistent);
  CHECK(create_options(*parse("-e /a"), 2)->mode == CreateMode::ephemeral);
  CHECK(create_options(*parse("-e -s /a"), 2)->mode == CreateMode::ephemeral_sequential);
  CHECK(create_options(*parse("-s /a"), 2)->mode == CreateMode::persistent_sequential);
  CHECK(create_options(*parse("-c /a"), 2)->mode == CreateMode::container);
  CHECK(create_options(*parse("-t 5 /a"), 2)->ttl_ms == 5);
  CHECK(create_options(*parse("-t 5 -s /a"), 2)->mode == CreateMode::persistent_sequential_ttl);
  CHECK_FALSE(create_options(*parse("-t 5 -e /a"), 2).ok());
  CHECK_FALSE(create_options(*parse("-c -s /a"), 2).ok());
  CHECK(create_options(*parse("/a d ip:127.0.0.1:r"), 2)->acl ==
        std::vector<OwnedAcl>{{kPermRead, "ip", "127.0.0.1"}});
}

}  // namespace paddock::client::shell
