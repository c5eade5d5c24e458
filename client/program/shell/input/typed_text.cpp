#include "client/program/shell/input/typed_text.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "protocol/config/text_file.h"

namespace paddock::client::shell {
namespace {

// The byte 0xFC is U+FFEFC. Locales regard these characters as printable and one column wide.
constexpr uint32_t kRawByteBase = 0xFFE00;

bool stands_for_byte(uint32_t point) {
  return point >= kRawByteBase + 0x80 && point <= kRawByteBase + 0xFF;
}

bool is_trailing_byte(char byte) {
  return (static_cast<uint8_t>(byte) & 0xC0U) == 0x80;
}

size_t announced_length(char first) {
  const auto byte = static_cast<uint8_t>(first);
  return byte < 0xC2 || byte > 0xF4 ? 1 : byte < 0xE0 ? 2 : byte < 0xF0 ? 3 : 4;
}

// The code point of the well-formed multi-byte sequence at the front.
std::optional<uint32_t> leading_code_point(std::string_view bytes) {
  const size_t length = announced_length(bytes.front());
  if (length == 1 || bytes.size() < length) return std::nullopt;
  uint32_t point = static_cast<uint8_t>(bytes.front()) & (0x7FU >> length);
  for (const char byte : bytes.substr(1, length - 1)) {
    if (!is_trailing_byte(byte)) return std::nullopt;
    point = point << 6U | (static_cast<uint8_t>(byte) & 0x3FU);
  }
  const bool is_overlong = (length == 3 && point < 0x800) || (length == 4 && point < 0x10000);
  const bool is_surrogate = point >= 0xD800 && point <= 0xDFFF;
  if (is_overlong || is_surrogate || point > 0x10FFFF) return std::nullopt;
  return point;
}

}  // namespace

bool is_partial_character(std::string_view bytes) {
  return !bytes.empty() && bytes.size() < announced_length(bytes.front()) &&
         std::ranges::all_of(bytes.substr(1), is_trailing_byte);
}

wchar_t take_character(std::string_view& bytes) {
  // A private-use character that was really typed is taken byte by byte, which keeps the invariant.
  if (const auto point = leading_code_point(bytes); point && !stands_for_byte(*point)) {
    bytes.remove_prefix(announced_length(bytes.front()));
    return static_cast<wchar_t>(*point);
  }
  const auto byte = static_cast<uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  return static_cast<wchar_t>(byte < 0x80 ? byte : kRawByteBase + byte);
}

std::wstring to_characters(std::string_view bytes) {
  std::wstring characters;
  while (!bytes.empty()) characters += take_character(bytes);
  return characters;
}

std::string to_bytes(std::wstring_view characters) {
  std::string bytes;
  for (const wchar_t character : characters) {
    const auto point = std::char_traits<wchar_t>::to_int_type(character);
    if (stands_for_byte(point)) {
      bytes += static_cast<char>(point - kRawByteBase);
    } else {
      config::append_utf8(bytes, point);
    }
  }
  return bytes;
}

std::string restore_bytes(std::string_view output) {
  std::string bytes;
  while (!output.empty()) {
    const auto point = leading_code_point(output);
    const bool is_raw = point && stands_for_byte(*point);
    bytes += is_raw ? static_cast<char>(*point - kRawByteBase) : output.front();
    output.remove_prefix(is_raw ? announced_length(output.front()) : 1);
  }
  return bytes;
}

}  // namespace paddock::client::shell
