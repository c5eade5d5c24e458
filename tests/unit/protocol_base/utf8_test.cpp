#include "protocol/base/utf8.h"

#include <catch2/catch.hpp>

namespace paddock {

TEST_CASE("the code points at the limits of each length are written and read") {
  const std::pair<uint32_t, size_t> samples[] = {{0, 1},      {0x7f, 1},    {0x80, 2},    {0x7ff, 2},
                                                 {0x800, 3},  {0xd7ff, 3},  {0xe000, 3},  {0xfffd, 3},
                                                 {0xffff, 3}, {0x10000, 4}, {0x10ffff, 4}};
  for (const auto& [point, size] : samples) {
    std::string text;
    append_utf8(text, point);
    const Utf8Character first = first_character(text + "x");
    CHECK(first.is_valid);
    CHECK(first.point == point);
    CHECK(first.size == size);
    CHECK(is_utf8(text));
  }
  CHECK(is_utf8(""));
}

TEST_CASE("ill-formed UTF-8 is taken one byte at a time") {
  for (const std::string wrong :
       {"\x80", "\xc3", "\xc3z", "\xc0\xaf", "\xe0\x80\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xff"}) {
    INFO(wrong);
    const Utf8Character first = first_character(wrong);
    CHECK_FALSE(first.is_valid);
    CHECK(first.point == 0xfffd);
    CHECK(first.size == 1);
    CHECK(first.is_incomplete == (wrong == "\xc3"));
    CHECK(find_invalid_utf8("\xc3\xa9" + wrong) == 2);
  }
}

TEST_CASE("a surrogate is written in three bytes") {
  std::string text;
  append_utf8(text, 0xd83d);
  CHECK(text == "\xed\xa0\xbd");
}

}  // namespace paddock
