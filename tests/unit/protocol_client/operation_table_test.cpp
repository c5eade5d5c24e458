#include "protocol/client/operation_table.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <string>

namespace paddock::client {
namespace {

// The enumerators of OpCode and the constants of that type, as the module's headers declare them.
std::map<std::string, OpCode> declared_opcodes() {
  const std::regex enumerator(R"(^\s*(\w+) = (-?\d+),)");
  const std::regex constant(R"(constexpr OpCode (\w+)\{(-?\d+)\})");
  std::map<std::string, OpCode> opcodes;
  for (const auto& entry : std::filesystem::directory_iterator(PADDOCK_SOURCE_DIR "/protocol/client")) {
    if (entry.path().extension() != ".h") continue;
    std::ifstream header(entry.path());
    bool is_in_enum = false;
    for (std::string line; std::getline(header, line);) {
      if (line.starts_with("};")) is_in_enum = false;
      std::smatch match;
      if (std::regex_search(line, match, is_in_enum ? enumerator : constant)) {
        opcodes[match[1]] = OpCode{std::stoi(match[2])};
      } else if (is_in_enum ? line.find("//") > 2 : line.find("constexpr OpCode") != std::string::npos) {
        FAIL("this test cannot read the opcode in: " << line);
      }
      if (line.starts_with("enum class OpCode")) is_in_enum = true;
    }
  }
  return opcodes;
}

}  // namespace

TEST_CASE("every declared opcode has a row of its own in the table of operations") {
  const auto opcodes = declared_opcodes();
  for (const auto& [name, type] : opcodes) {
    INFO(name << " needs a row in operation_table.h, and low bits that no other opcode has");
    CHECK(row_of(type).type == type);
  }
  CHECK(opcodes.size() == kOperations.size() - 1);
}

TEST_CASE("a number without a row is refused, also if its low bits are those of an opcode") {
  for (const int32_t number : {10, 77, 508, 2004, -2, 1 + 2048, 4 - 2048, INT32_MIN, INT32_MAX}) {
    INFO(number);
    CHECK(kind_of(OpCode{number}) == OpKind::refused);
    CHECK(name_of(OpCode{number}) == "unknown");
    CHECK(row_of(OpCode{number}).effect == OpEffect::none);
  }
}

TEST_CASE("the columns of an operation agree with each other and with Keeper's ranges") {
  std::set<std::string_view> metrics;
  std::string_view last_metric;
  for (const OperationRow& row : kOperations) {
    INFO(row.name);
    if (row.reads_tree()) CHECK(row.kind == OpKind::read);
    if (row.effect == OpEffect::watches) CHECK(row.start == OpStart::path);
    if (row.effect == OpEffect::grows) CHECK(row.kind == OpKind::write);
    if (keeper::is_extension(row.type)) {
      CHECK(row.kind == (keeper::is_extended_write(row.type) ? OpKind::write : OpKind::read));
      CHECK(name_of(row.type) == row.name);
    }
    if (row.metric != last_metric) CHECK(metrics.insert(row.metric).second);
    last_metric = row.metric;
  }
}

}  // namespace paddock::client
