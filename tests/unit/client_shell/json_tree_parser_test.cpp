#include "client/program/shell/trees/json_tree_parser.h"

#include <catch2/catch.hpp>

namespace paddock::client::shell {
namespace {

const std::string kRootLine = "[\n{\"path\":\"\",\"data\":\"x\"},\n";

std::string tree_error(const std::string& text, const JsonTreeRules& rules = {}) {
  const auto nodes = parse_json_tree(text, rules);
  return nodes ? "accepted" : nodes.fault().message;
}

}  // namespace

TEST_CASE("a bad node of a JSON tree is rejected with its line and the cause") {
  const std::pair<std::string, std::string> cases[] = {
      {R"({"path":"/a","value":"x"})", R"(unknown field "value")"},
      {R"({"path":"/a"})", R"(the node "/a" lacks the field "data")"},
      {R"({"data":"x"})", R"(a node lacks the field "path")"},
      {R"({"path":"/a","data":5})", R"("data" must be a string or null)"},
      {R"({"path":"/a","data":{"port":1}})", R"("data" must be a string or null)"},
      {R"({"path":"/a","base64":null})", R"("base64" must be a string)"},
      {R"({"path":"/a","base64":"?"})", R"("base64" is not valid base64)"},
      {R"({"path":"/a","data":"x","base64":"eA=="})", R"("base64" gives the data a second time)"},
      {R"({"path":"/../a","data":""})", R"(the node "/../a" has an invalid path)"},
      {R"({"path":"","data":""})", R"(the node "" is already in line 2)"},
      {R"({"path":"/a/b","data":""})", R"(the parent "/a" of the node "/a/b" is missing)"},
      {R"({"path":"/a","data":"","acl":[{"scheme":"world","id":"anyone"}]})",
       R"(an ACL entry lacks "perms")"},
      {R"({"path":"/a","data":"","acl":[{"perm":"r"}]})", R"(unknown field "perm")"},
      {R"({"path":"/a","data":"","acl":[{"perms":"x"}]})", R"("perms" is "x")"},
      {R"({"path":"/a","data":"","acl":"world:anyone:r"})", R"("acl" must be a list)"},
      {R"({"path":"/a" "data":"secret"})", "invalid JSON: unexpected string literal"},
      {R"({"path":"/a","data":"secret)", "invalid JSON: invalid string"},
      {"{\"path\":\"/a\",\"data\":\"secr\xe9t\"}", "invalid JSON: invalid string: ill-formed UTF-8"},
      {std::string(100'000, '['), "a node must be an object"},
  };
  for (const auto& [node, cause] : cases) {
    const std::string error = tree_error(fmt::format("{}{}\n]\n", kRootLine, node));
    CHECK_THAT(error, Catch::StartsWith("line 3: " + cause));
    CHECK_THAT(error, !Catch::Contains("secr"));
  }
}

TEST_CASE("input that is not a complete list of nodes is rejected") {
  CHECK(tree_error("{}") == "line 1: a tree must be a JSON list of nodes");
  CHECK_THAT(tree_error("[]"), Catch::StartsWith("line 1: the list is empty"));
  CHECK_THAT(tree_error(kRootLine), Catch::StartsWith("line 2: invalid JSON: unexpected end of input"));
  CHECK(tree_error(R"([{"path":"","data":""}])" + std::string("\0x", 2)) ==
        "line 1: invalid JSON: a zero byte; save the file as UTF-8");
}

TEST_CASE("the line of an error is right after many pieces of input") {
  std::string text = kRootLine;
  for (int i = 0; i < 3000; ++i) text += fmt::format("{{\"path\":\"/n{}\",\"data\":null}},\r\n", i);
  CHECK_THAT(tree_error(text + "7]"), Catch::StartsWith("line 3003: "));
}

TEST_CASE("a JSON tree is read in any order and in the encodings of editors") {
  const std::string text = R"([{"data":null,"path":"/a"},{"path":"","data":"x"}])";
  std::string utf16;
  for (const char c : text) utf16 += {c, '\0'};
  const std::vector<tree::Node> expected = {{"", "x"}, {"/a", std::nullopt}};
  for (const std::string& saved : {text, "\xef\xbb\xbf" + text, "\xff\xfe" + utf16}) {
    CHECK(parse_json_tree(saved).value() == expected);
  }
  CHECK_THAT(tree_error(utf16), Catch::EndsWith("save the file as UTF-8"));
}

TEST_CASE("the destination decides about missing parents and unusual names") {
  const std::string partial = R"([{"path":"/a/b","data":""},{"path":"/a/\u0001","data":""}])";
  JsonTreeRules rules;
  rules.destination_has = [](const std::string& path) { return path == "/a"; };
  CHECK(tree_error(partial, rules) == "accepted");
  rules.for_server = true;
  CHECK_THAT(tree_error(partial, rules), Catch::Contains("servers do not allow"));
}

TEST_CASE("a value above the limit is rejected, also if it never ends") {
  JsonTreeRules rules;
  rules.max_data = 10;
  CHECK(tree_error(kRootLine + R"({"path":"/a","data":"0123456789"}])", rules) == "accepted");
  const std::string start = kRootLine + R"({"path":"/a","data":")";
  for (const std::string& value : {std::string("0123456789x\"}]"), std::string(300'000, 'x')}) {
    CHECK_THAT(tree_error(start + value, rules),
               Catch::StartsWith("line 3: a value is too large: the limit is 10 bytes"));
  }
}

}  // namespace paddock::client::shell
