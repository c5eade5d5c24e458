#include "client/program/shell/input/typed_text.h"

#include <cstdint>

#include "protocol/base/utf8.h"

namespace paddock::client::shell {
namespace {

// The byte 0xFC is U+FFEFC. Locales regard these characters as printable and one column wide.
constexpr uint32_t kRawByteBase = 0xFFE00;

bool stands_for_byte(uint32_t point) {
  return point >= kRawByteBase + 0x80 && point <= kRawByteBase + 0xFF;
}

}  // namespace

bool is_partial_character(std::string_view bytes) {
  return !bytes.empty() && first_character(bytes).is_incomplete;
}

wchar_t take_character(std::string_view& bytes) {
  // A private-use character that was really typed is taken byte by byte, which keeps the invariant.
  if (const Utf8Character first = first_character(bytes); first.is_valid && !stands_for_byte(first.point)) {
    bytes.remove_prefix(first.size);
    return static_cast<wchar_t>(first.point);
  }
  const auto byte = static_cast<uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  return static_cast<wchar_t>(kRawByteBase + byte);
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
      append_utf8(bytes, point);
    }
  }
  return bytes;
}

std::string restore_bytes(std::string_view output) {
  std::string bytes;
  while (!output.empty()) {
    const Utf8Character first = first_character(output);
    const bool is_raw = stands_for_byte(first.point);
    bytes += is_raw ? static_cast<char>(first.point - kRawByteBase) : output.front();
    output.remove_prefix(is_raw ? first.size : 1);
  }
  return bytes;
}

}  // namespace paddock::client::shell
