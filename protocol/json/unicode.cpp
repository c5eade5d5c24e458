#include "protocol/json/unicode.h"

#include <charconv>

namespace paddock::json {
namespace {

constexpr size_t kEscapeBytes = 6;  // a backslash, the letter u and four digits

// The length of the first character, or 0 if it is ill-formed. Table 3-7 of the Unicode standard.
size_t sequence_length(std::string_view bytes) {
  const auto at = [&](size_t i) { return i < bytes.size() ? static_cast<unsigned char>(bytes[i]) : 0U; };
  const auto follows = [&](size_t i) { return (at(i) & 0xC0) == 0x80; };
  const unsigned first = at(0);
  if (first < 0x80) return 1;
  if (first >= 0xC2 && first <= 0xDF) return follows(1) ? 2 : 0;
  if (first >= 0xE0 && first <= 0xEF) {
    const bool overlong = first == 0xE0 && at(1) < 0xA0;
    const bool surrogate = first == 0xED && at(1) > 0x9F;
    return follows(1) && follows(2) && !overlong && !surrogate ? 3 : 0;
  }
  if (first >= 0xF0 && first <= 0xF4) {
    const bool overlong = first == 0xF0 && at(1) < 0x90;
    const bool beyond = first == 0xF4 && at(1) > 0x8F;
    return follows(1) && follows(2) && follows(3) && !overlong && !beyond ? 4 : 0;
  }
  return 0;
}

// True if `text` begins with the escape of one of the 1,024 surrogates from `first` on.
bool starts_with_surrogate(std::string_view text, unsigned first) {
  if (text.size() < kEscapeBytes || !text.starts_with("\\u")) return false;
  unsigned unit = 0;  // with fewer than four digits, it is no surrogate
  std::from_chars(text.data() + 2, text.data() + kEscapeBytes, unit, 16);
  return unit >= first && unit < first + 0x400;
}

struct TextPiece {
  size_t bytes = 1;
  bool is_broken = false;
};

// Quotes do not matter: outside a string, a backslash or a replacement is a syntax error in any case.
TextPiece first_piece(std::string_view text) {
  constexpr unsigned kHigh = 0xD800;
  constexpr unsigned kLow = 0xDC00;
  if (text.front() != '\\') {
    const size_t length = sequence_length(text);
    return length == 0 ? TextPiece{1, true} : TextPiece{length};
  }
  if (text.starts_with("\\\\")) return {2};
  if (starts_with_surrogate(text, kLow)) return {kEscapeBytes, true};
  if (!starts_with_surrogate(text, kHigh)) return {};
  const bool is_pair = starts_with_surrogate(text.substr(kEscapeBytes), kLow);
  return is_pair ? TextPiece{2 * kEscapeBytes} : TextPiece{kEscapeBytes, true};
}

}  // namespace

bool is_utf8(std::string_view bytes) {
  while (!bytes.empty()) {
    const size_t length = sequence_length(bytes);
    if (length == 0) return false;
    bytes.remove_prefix(length);
  }
  return true;
}

std::optional<std::string> replace_broken_text(std::string_view text) {
  std::string repaired;
  size_t copied = 0;
  for (size_t at = 0; at < text.size();) {
    const TextPiece piece = first_piece(text.substr(at));
    if (piece.is_broken) {
      repaired.append(text.substr(copied, at - copied)).append(kReplacementCharacter);
      copied = at + piece.bytes;
    }
    at += piece.bytes;
  }
  if (copied == 0) return std::nullopt;
  repaired.append(text.substr(copied));
  return repaired;
}

}  // namespace paddock::json
