#include "protocol/json/document.h"

#include <catch2/catch.hpp>
#include <ctime>
#include <sstream>

#include "protocol/json/unicode.h"

namespace paddock::json {
namespace {

constexpr Rules kNoLimits{.max_bytes = kUnlimited, .max_depth = kUnlimited, .max_members = kUnlimited};

std::string nested_lists(size_t depth) {
  return std::string(depth, '[') + std::string(depth, ']');
}

// A member follows each nested object, so that its parent grows.
std::string nested_objects(size_t depth) {
  std::string text;
  for (size_t i = 0; i < depth; ++i) text += R"({"a":)";
  text += '0';
  for (size_t i = 0; i < depth; ++i) text += R"(,"b":1})";
  return text;
}

std::string wide_object(size_t members, size_t distinct_names = SIZE_MAX) {
  std::string text = "{";
  for (size_t i = 0; i < members; ++i) text += fmt::format(R"("{:06}":{},)", i % distinct_names, i);
  text.back() = '}';
  return text;
}

std::string long_string(size_t bytes) {
  return '"' + std::string(bytes - 2, 'x') + '"';
}

std::string exceeded_limit(const std::string& text) {
  const Result<Document> document = read(text);
  REQUIRE_FALSE(document.ok());
  CHECK(document.fault().kind == FaultKind::too_large);
  CHECK(read_sorted(text).fault().message == document.fault().message);
  return document.fault().message;
}

double cpu_seconds_to_read(const std::string& text) {
  const std::clock_t start = std::clock();
  REQUIRE(read(text, kNoLimits).ok());
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
}

}  // namespace

TEST_CASE("a document is the one that the library's own parser builds") {
  const std::string text =
      GENERATE("null", "-1", "18446744073709551615", "1.5e3", R"("\u00fc\ud83d\ude00\n")", "[]", "{}",
               R"( [true,[],{"":{}},[{"b":[1],"a":null}],false] )",
               R"({"b":1,"a":{"x":1,"x":[2]},"b":{"c":3},"c":4,"b":5})");
  CHECK(write(*read(text)) == Document::parse(text).dump());
  CHECK(write(*read_sorted(text)) == SortedDocument::parse(text).dump());
}

TEST_CASE("the depth is limited") {
  for (const auto nested : {nested_lists, nested_objects}) {
    CHECK(write(*read(nested(kMaxDepth))) == nested(kMaxDepth));
    CHECK(exceeded_limit(nested(kMaxDepth + 1)) == "it nests more than 100 levels deep");
    CHECK(exceeded_limit(nested(80'000)) == "it nests more than 100 levels deep");
  }
}

TEST_CASE("the members of each object are limited, including repeated names") {
  const std::string widest = wide_object(kMaxMembers);
  CHECK(write(*read(widest)) == widest);
  CHECK(read(fmt::format(R"({{"a":{0},"b":[{0},{0}]}})", widest)).ok());
  CHECK(read(wide_object(kMaxMembers, 1))->at("000000") == kMaxMembers - 1);
  CHECK(exceeded_limit(wide_object(kMaxMembers + 1)) == "an object has more than 5000 members");
  CHECK(exceeded_limit(wide_object(kMaxMembers + 1, 1)) == "an object has more than 5000 members");
}

TEST_CASE("the size is limited") {
  CHECK(read(long_string(kMaxBytes)).ok());
  CHECK(exceeded_limit(long_string(kMaxBytes + 1)) == "it has more than 1048576 bytes");
  CHECK(read(long_string(kParameters.max_bytes), kParameters).ok());
  CHECK_FALSE(read(long_string(kParameters.max_bytes + 1), kParameters).ok());
}

TEST_CASE("a stream has the limits of depth and members") {
  const auto is_accepted = [](const std::string& text) {
    std::stringbuf input(text);
    Handler ignore;
    return !read_events(input, ignore);
  };
  CHECK(is_accepted(nested_lists(kMaxDepth)));
  CHECK_FALSE(is_accepted(nested_lists(kMaxDepth + 1)));
  CHECK(is_accepted(wide_object(kMaxMembers)));
  CHECK_FALSE(is_accepted(wide_object(kMaxMembers + 1)));
}

TEST_CASE("no shape costs much more than many small objects") {
  constexpr size_t kCount = 100'000;
  std::string small = "[";
  for (size_t i = 0; i < kCount; ++i) small += R"({"000000":1},)";
  small.back() = ']';
  // Quadratic work would take several hundred times as long.
  const double most = 25 * cpu_seconds_to_read(small);
  CHECK(cpu_seconds_to_read(wide_object(kCount)) < most);
  CHECK(cpu_seconds_to_read(wide_object(kCount, kCount / 2)) < most);
  CHECK(cpu_seconds_to_read(nested_objects(kCount)) < most);
}

TEST_CASE("a syntax error has a position and a cause, and quotes nothing") {
  CHECK(read(R"({"a" "secret"})").fault().message ==
        "invalid JSON at byte 13: unexpected string literal; expected ':'");
  for (const char* text : {"", "[", R"("secret)", "secret", "1e999", "{} secret"}) {
    const Result<Document> document = read(text);
    CHECK(document.fault().kind == FaultKind::other);
    CHECK_THAT(document.fault().message, Catch::StartsWith("invalid JSON") && !Catch::Contains("secret"));
    CHECK(read_or_null(text).is_null());
  }
  CHECK(read("{} rest", {.ignores_rest = true}).ok());
  CHECK(read_object("the body", "[]").fault().message == "the body must be a JSON object");
}

TEST_CASE("broken text is refused, or replaced as in Go") {
  // A question mark stands for U+FFFD.
  const auto [written, meant] = GENERATE(table<std::string, std::string>({
      {"caf\xe9", "caf?"},
      {"caf\xc3", "caf?"},
      {"\xf0\x9f\x98x", "???x"},
      {"\xc0\x80", "??"},
      {"\xed\xa0\xbd", "???"},
      {"\xf4\x90\x80\x80", "????"},
      {R"(full \ud83d)", "full ?"},
      {R"(\uDE00\uD83D)", "??"},
      {R"(\ud83d\u0041)", "?A"},
      {R"(\ud83d\ud83d\ude00)", "?\xf0\x9f\x98\x80"},
      {R"(\\ud83d\\\ud83d\")", "\\ud83d\\?\""},
  }));
  std::string expected;
  for (const char c : meant) expected += c == '?' ? std::string(kReplacementCharacter) : std::string(1, c);
  const std::string text = fmt::format(R"({{"{0}":"{0}"}})", written);
  CAPTURE(expected);
  CHECK_FALSE(read(text).ok());
  CHECK(read(text, {.broken_text = BrokenText::replace})->at(expected) == expected);
}

TEST_CASE("replacement leaves intact text alone, and repairs no syntax") {
  CHECK_FALSE(
      replace_broken_text("\"\xc3\xa9\xef\xbf\xbd\xf0\x9f\x98\x80\\ud83d\\ude00\\\\ud83d\\ud7ff\\ue000\""));
  for (const char* text : {"\xff", "[1\xff]", R"("\ud83)", R"("\)", "\"\\\xff\"", R"("\ud83d\u")"})
    CHECK_FALSE(read(text, {.broken_text = BrokenText::replace}).ok());
}

TEST_CASE("writing replaces bytes that are not UTF-8") {
  CHECK(write(Document{{"k\xff", "v\xe9"}}) == "{\"k\xef\xbf\xbd\":\"v\xef\xbf\xbd\"}");
  CHECK(write_string("\xc3\xbc\xff\"", {.is_ascii = true}) == R"("\u00fc\ufffd\"")");
}

}  // namespace paddock::json
