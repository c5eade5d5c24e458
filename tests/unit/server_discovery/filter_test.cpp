// tests/discovery/agent_differential.py compares each selector and operator with Consul.
#include "server/discovery/consul/filter.h"

#include <catch2/catch.hpp>

namespace paddock::catalog {
namespace {

// "yes", "no", or the error.
std::string filter_verdict(const std::string& text, std::string_view node = "host") {
  const std::vector<std::string> tags = {"prod"};
  const FilterEntry::TextMap meta = {{"a-b", "x\n"}};
  FilterEntry::List checks(2);
  checks[0].status = "passing";
  checks[1].status = "critical";
  FilterEntry entry;
  entry.node = node;
  entry.port = 80;
  entry.tags = tags;
  entry.meta = &meta;
  entry.checks = &checks;
  const auto filter = Filter::parse(text, FilterSchema::health_entry);
  if (!filter) return filter.fault().message;
  return filter->accepts(entry) ? "yes" : "no";
}

std::string repeated_term(std::string_view term, int count) {
  std::string text;
  while (count-- > 0) text += term;
  return text;
}

}  // namespace

TEST_CASE("a filter compares texts, numbers, lists and maps, and 'not' inverts it") {
  for (const std::string text :
       {"os in Node.Node", "pro not in Service.Tags", "Service.Port == 80",
        R"(Service.Meta["a-b"] == "\x78\n")", "Service.Meta.absent != ``", "Node.Meta is empty",
        "Node.Node matches `^h\\w+$`", "Service.Connect.Native == false",
        "Checks.Status == passing and Checks.Status != passing",
        "Node.Node == host or Node.Node == a and Node.Node == b"}) {
    CAPTURE(text);
    CHECK(filter_verdict(text) == "yes");
    CHECK(filter_verdict("not (" + text + ")") == "no");
  }
}

TEST_CASE("an invalid filter gets a message that says what to write") {
  using Catch::Contains;
  CHECK_THAT(filter_verdict("a in ServiceTags"), Contains("this list has the fields Checks, Node, Service"));
  CHECK_THAT(filter_verdict("Node.Node == host or Service.Weights == 1"), Contains("Passing, Warning"));
  CHECK_THAT(filter_verdict("Node.Meta.a.b == 1"), Contains("Node.Meta.a has no fields"));
  CHECK_THAT(filter_verdict("Node.Node == web-1"), Contains("position 17; quote"));
  CHECK_THAT(filter_verdict("Service.Tags == a"), Contains("needs 'in'"));
  CHECK_THAT(filter_verdict("Service.Port == a"), Contains("an integer"));
  CHECK_THAT(filter_verdict(R"(Node.Node matches "\d")"), Contains("backticks"));
}

TEST_CASE("the length, the nesting and the regular expressions of a filter are bounded") {
  using Catch::Contains;
  const std::string term = "Service.Port == 80";
  std::string longest = repeated_term("Node.Node == a or ", 400) + term;
  longest.resize(Filter::kMaxBytes, ' ');
  CHECK(filter_verdict(longest) == "yes");
  CHECK_THAT(filter_verdict(longest + " "), Contains("8192 bytes"));
  CHECK(filter_verdict(repeated_term("(", 32) + term + repeated_term(")", 32)) == "yes");
  for (const char* level : {"(", "not "})
    CHECK_THAT(filter_verdict(repeated_term(level, 33) + term), Contains("32 levels"));
  CHECK_THAT(filter_verdict(repeated_term("Node.Node matches `a{999}` or ", 5) + term),
             Contains("too large"));
  CHECK_THAT(filter_verdict("Node.Node matches `" + repeated_term("\\pL", 33) + "`"), Contains("Unicode"));
  // A matcher that backtracks would never finish this.
  CHECK(filter_verdict("Node.Node matches `^(a+)+$`", std::string(100'000, 'a') + "b") == "no");
}

}  // namespace paddock::catalog
