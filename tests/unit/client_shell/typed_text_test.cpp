#include "client/program/shell/input/typed_text.h"

#include <bit>
#include <catch2/catch.hpp>
#include <random>

#include "protocol/base/utf8.h"

namespace paddock::client::shell {

TEST_CASE("UTF-8 is edited by characters, and other text by bytes") {
  CHECK(to_characters("Zü東🐎") == L"Zü東🐎");
  CHECK(to_characters("caf\xe9").size() == 4);
  CHECK(to_characters("\xe9ü").back() == L'ü');
  CHECK(is_partial_character("\xe6\x9d"));
  CHECK_FALSE(is_partial_character("東"));
  CHECK_FALSE(is_partial_character("\xe9\r"));
  CHECK_FALSE(is_partial_character("\xfc"));
}

TEST_CASE("any bytes pass through the line editor and its output unchanged") {
  // The bytes at the borders of UTF-8's ranges, and those of the characters that stand for bytes.
  constexpr std::string_view kBytes = "a\x80\x8f\x90\x9f\xa0\xba\xbb\xbf\xc0\xc2\xe0\xed\xf0\xf3\xf4\xf5\xff";
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = round % 2 == 0 ? "\xf3\xbf" : "";
    for (size_t left = random() % 8; left > 0; --left) bytes += kBytes[random() % kBytes.size()];
    const std::wstring characters = to_characters(bytes);
    std::string output;
    for (const wchar_t character : characters) append_utf8(output, std::bit_cast<uint32_t>(character));
    REQUIRE(to_bytes(characters) == bytes);
    REQUIRE(is_utf8(output));
    REQUIRE(restore_bytes(output) == bytes);
  }
}

}  // namespace paddock::client::shell
