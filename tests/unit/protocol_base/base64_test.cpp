#include "protocol/base/base64.h"

#include <catch2/catch.hpp>

namespace paddock {

TEST_CASE("base64 pads to groups of four and comes back") {
  const std::pair<std::string, const char*> samples[] = {{"", ""},
                                                         {"f", "Zg=="},
                                                         {"fo", "Zm8="},
                                                         {"foo", "Zm9v"},
                                                         {std::string("\xff\0\xfe\xfd", 4), "/wD+/Q=="}};
  for (const auto& [bytes, text] : samples) {
    INFO(text);
    CHECK(base64(bytes) == text);
    CHECK(from_base64(text) == bytes);
  }
}

TEST_CASE("base64 takes more than one call of OpenSSL converts") {
  const size_t groups = 5'000'000;
  const std::string bytes = std::string(3 * groups, '\xff') + "f";
  const std::string text = std::string(4 * groups, '/') + "Zg==";
  CHECK((base64(bytes) == text));
  CHECK((from_base64(text) == bytes));
}

TEST_CASE("what is not base64 is refused") {
  for (const char* text :
       {"Z", "Zg", "Zg=", "Zh==", "Zg=x", "Zg==Zg==", "====", "Zm9v\n", "Z$==", "Zm8=Zm8=", "    ",
        "Zm9v\n\n\n\n", "    Zm9v", "Zm9v----", "AAA$"}) {
    INFO(text);
    CHECK_FALSE(from_base64(text).has_value());
  }
}

}  // namespace paddock
