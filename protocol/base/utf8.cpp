#include "protocol/base/utf8.h"

#include <boost/nowide/utf/utf.hpp>
#include <iterator>

namespace paddock {

namespace utf = boost::nowide::utf;

Utf8Character first_character(std::string_view bytes) {
  auto end = bytes.begin();
  const uint32_t point = utf::utf_traits<char>::decode(end, bytes.end());
  if (!utf::is_valid_codepoint(point)) return {.is_incomplete = point == utf::incomplete};
  return {.point = point, .size = static_cast<size_t>(end - bytes.begin()), .is_valid = true};
}

size_t find_invalid_utf8(std::string_view bytes) {
  for (auto next = bytes.begin(); next != bytes.end();) {
    const auto at = static_cast<size_t>(next - bytes.begin());
    if (!utf::is_valid_codepoint(utf::utf_traits<char>::decode(next, bytes.end()))) return at;
  }
  return std::string_view::npos;
}

void append_utf8(std::string& out, uint32_t point) {
  utf::utf_traits<char>::encode(point, std::back_inserter(out));
}

}  // namespace paddock
