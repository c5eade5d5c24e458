// Reads and writes UTF-8. Overlong forms, surrogates and values above U+10FFFF are ill-formed. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace paddock {

// The defaults describe a byte that begins no well-formed character.
struct Utf8Character {
  uint32_t point = 0xfffd;
  size_t size = 1;
  bool is_valid = false;
  bool is_incomplete = false;  // the text ends before the character does
};

// Requires: `bytes` is not empty.
Utf8Character first_character(std::string_view bytes);

// The position of the first ill-formed byte, or npos.
size_t find_invalid_utf8(std::string_view bytes);
inline bool is_utf8(std::string_view bytes) {
  return find_invalid_utf8(bytes) == std::string_view::npos;
}

// Also encodes a surrogate, which an escape in Java's properties can name.
void append_utf8(std::string& out, uint32_t point);

}  // namespace paddock
