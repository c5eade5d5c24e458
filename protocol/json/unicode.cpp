#include "protocol/json/unicode.h"

#include <charconv>

#include "protocol/base/utf8.h"

namespace paddock::json {
namespace {

constexpr size_t kEscapeBytes = 6;  // a backslash, the letter u and four digits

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
  if (static_cast<unsigned char>(text.front()) >= 0x80) {
    const Utf8Character character = first_character(text);
    return {character.size, !character.is_valid};
  }
  if (text.front() != '\\') return {};
  if (text.starts_with("\\\\")) return {2};
  if (starts_with_surrogate(text, kLow)) return {kEscapeBytes, true};
  if (!starts_with_surrogate(text, kHigh)) return {};
  const bool is_pair = starts_with_surrogate(text.substr(kEscapeBytes), kLow);
  return is_pair ? TextPiece{2 * kEscapeBytes} : TextPiece{kEscapeBytes, true};
}

}  // namespace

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
