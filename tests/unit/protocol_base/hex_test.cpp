#include "protocol/base/hex.h"

#include <catch2/catch.hpp>

namespace paddock {

TEST_CASE("each byte has two hexadecimal digits") {
  const std::string bytes("\x00\x0a\x7f\x80\xff", 5);
  CHECK(to_hex(bytes) == "000a7f80ff");
  CHECK(from_hex("000a7F80Ff") == bytes);
  CHECK(to_hex({}).empty());
  CHECK(from_hex("") == "");
}

TEST_CASE("what is not hexadecimal is refused") {
  for (const char* text : {"0", "000", "0g", "g0", "0x00", "-1", "+1", " 1", "1 "}) {
    INFO(text);
    CHECK_FALSE(from_hex(text).has_value());
  }
}

}  // namespace paddock
