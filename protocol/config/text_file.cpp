#include "protocol/config/text_file.h"

#include <array>
#include <boost/nowide/utf/utf.hpp>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "protocol/base/utf8.h"

namespace paddock::config {
namespace {

// A device such as /dev/zero has no end.
constexpr size_t kMaxFileBytes = size_t{64} << 20;

// `bytes` begin with the mark. A lone surrogate becomes U+FFFD; Boost's convert_string() would also drop the
// character after it.
std::string from_utf16(std::string_view bytes) {
  namespace utf = boost::nowide::utf;
  const size_t high = bytes.front() == '\xff' ? 1 : 0;
  const auto byte = [&](size_t at) { return static_cast<uint8_t>(bytes[at]); };
  std::u16string units;
  for (size_t at = 2; at + 1 < bytes.size(); at += 2)
    units += static_cast<char16_t>(byte(at + high) << 8 | byte(at + 1 - high));
  std::string text;
  for (auto next = units.begin(); next != units.end();) {
    const auto second = next + 1;
    const uint32_t point = utf::utf_traits<char16_t>::decode(next, units.end());
    if (!utf::is_valid_codepoint(point)) next = second;
    append_utf8(text, utf::is_valid_codepoint(point) ? point : 0xfffd);
  }
  return text;
}

int line_at(std::string_view text, size_t end) {
  return 1 + line_ends(text, end);
}

}  // namespace

int line_ends(std::string_view text, size_t end) {
  int ends = 0;
  for (size_t i = 0; i < end; ++i) {
    const bool pair = text[i] == '\r' && i + 1 < text.size() && text[i + 1] == '\n';
    ends += text[i] == '\n' || (text[i] == '\r' && !pair);
  }
  return ends;
}

bool has_utf16_mark(std::string_view bytes) {
  return bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff");
}

std::string_view without_utf8_mark(std::string_view bytes) {
  return bytes.substr(bytes.starts_with("\xef\xbb\xbf") ? 3 : 0);
}

Result<std::string> decode_text(std::string bytes) {
  bytes = has_utf16_mark(bytes) ? from_utf16(bytes) : std::string(without_utf8_mark(bytes));
  const size_t null = bytes.find('\0');
  if (null == std::string::npos) return bytes;
  return make_fault("line {}: a zero byte, so this is not a text file; save it as UTF-8",
                    line_at(bytes, null));
}

Result<std::string> read_file(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return make_fault("{} is a directory, not a file", path);
  std::ifstream stream(path, std::ios::binary);
  if (const int number = errno; !stream)
    return Fault{fmt::format("cannot read {}: {}", path, std::strerror(number)), FaultKind::system, number};
  std::string bytes;
  std::array<char, 16384> block{};
  while (stream) {
    stream.read(block.data(), block.size());
    bytes.append(block.data(), static_cast<size_t>(stream.gcount()));
    if (bytes.size() > kMaxFileBytes) {
      return make_fault(FaultKind::too_large, "{} is larger than {} MiB; check that it is the right file",
                        path, kMaxFileBytes >> 20);
    }
  }
  if (stream.bad()) return make_fault("cannot read {}: {}", path, std::strerror(errno));
  return bytes;
}

Result<std::string> read_text(const std::string& path) {
  auto bytes = read_file(path);
  if (!bytes) return bytes;
  auto text = decode_text(std::move(*bytes));
  if (!text) return make_fault("{}, {}", path, text.fault().message);
  return text;
}

int first_legacy_line(std::string_view text) {
  const size_t at = find_invalid_utf8(text);
  return at == std::string_view::npos ? 0 : line_at(text, at);
}

}  // namespace paddock::config
