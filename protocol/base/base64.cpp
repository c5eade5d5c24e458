#include "protocol/base/base64.h"

#include <openssl/evp.h>

namespace paddock {
namespace {

// OpenSSL takes an int as the size. This is a whole number of groups in both directions.
constexpr size_t kBase64Piece = size_t{12} << 20;

void convert_base64(decltype(&EVP_EncodeBlock) convert, std::string_view from, std::string& to) {
  auto* out = reinterpret_cast<unsigned char*>(to.data());
  for (size_t at = 0; at < from.size(); at += kBase64Piece) {
    const std::string_view piece = from.substr(at, kBase64Piece);
    const int size =
        convert(out, reinterpret_cast<const unsigned char*>(piece.data()), static_cast<int>(piece.size()));
    if (size < 0) return;
    out += size;
  }
}

}  // namespace

std::string base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  convert_base64(EVP_EncodeBlock, bytes, text);
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  std::string bytes(text.size() / 4 * 3, '\0');
  convert_base64(EVP_DecodeBlock, text, bytes);
  bytes.resize(bytes.size() - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0));
  // This detects a failure, and what OpenSSL accepts although nobody writes it, such as "Zh==" and "Zg=x".
  if (base64(bytes) != text) return std::nullopt;
  return bytes;
}

}  // namespace paddock
