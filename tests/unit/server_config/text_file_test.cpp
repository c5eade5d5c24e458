#include "protocol/config/text_file.h"

#include <catch2/catch.hpp>

using namespace paddock;
using namespace paddock::config;

namespace {

std::string utf16(std::u16string_view text, bool little, bool marked) {
  std::string bytes;
  const auto add = [&](char16_t unit) {
    const auto high = static_cast<char>(unit >> 8);
    const auto low = static_cast<char>(unit & 0xff);
    bytes += little ? std::string{low, high} : std::string{high, low};
  };
  if (marked) add(0xfeff);
  for (const char16_t unit : text) add(unit);
  return bytes;
}

std::string decoded(std::string bytes) {
  auto text = decode_text(std::move(bytes));
  return text ? *text : "fault: " + text.fault().message;
}

}  // namespace

TEST_CASE("text is the same however an editor has saved it") {
  const std::string text = "dataDir=/d\xc3\xa4ta \xf0\x9f\x98\x80\r\nclientPort=1";
  const std::u16string_view wide = u"dataDir=/d\u00e4ta \U0001F600\r\nclientPort=1";
  CHECK(decoded(text) == text);
  CHECK(decoded("\xef\xbb\xbf" + text) == text);
  for (const bool little : {true, false}) {
    CHECK(decoded(utf16(wide, little, true)) == text);
    CHECK_THAT(decoded(utf16(wide, little, false)), Catch::EndsWith("save it as UTF-8"));
    const std::u16string halves = {0xd83d, u'\n', 0xde00, 0xd83d};
    CHECK(decoded(utf16(halves, little, true) + "x") == "\xef\xbf\xbd\n\xef\xbf\xbd\xef\xbf\xbd");
    CHECK(decoded(utf16(u"", little, true)).empty());
  }
  CHECK(decoded("").empty());
}

TEST_CASE("bytes of a code page stay, and their line is known") {
  CHECK(decoded("a=\xe4\n") == "a=\xe4\n");
  CHECK(first_legacy_line("a=\xc3\xa4\r\nb=\xe4") == 2);
  CHECK(first_legacy_line("a=\xc3\xa4\rb=1\rc=\xe4") == 3);
  CHECK(first_legacy_line("a=\xc3\xa4") == 0);
  CHECK(first_legacy_line("a=\xed\xa0\xb0") == 1);  // Latin-1 that looks like a surrogate
}

TEST_CASE("what no editor writes is refused with its line") {
  CHECK(decoded(std::string("a=1\nb=\0\0\0", 9)) ==
        "fault: line 2: a zero byte, so this is not a text file; save it as UTF-8");
}
