#include "protocol/config/text_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>

namespace paddock::config {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
// A device such as /dev/zero has no end.
constexpr size_t kMaxFileBytes = size_t{64} << 20;

enum class Order { little_endian, big_endian };

// Without a mark every other byte of a Latin text is 0, and hardly any between them.
std::optional<Order> utf16_order(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe")) return Order::little_endian;
  if (bytes.starts_with("\xfe\xff")) return Order::big_endian;
  if (bytes.size() < 2 || bytes.size() % 2 != 0) return std::nullopt;
  size_t even = 0;
  size_t odd = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    if (bytes[i] == '\0') ++(i % 2 == 0 ? even : odd);
  }
  const size_t most = bytes.size() / 4;  // half of the characters
  if (odd > most && odd > 4 * even) return Order::little_endian;
  if (even > most && even > 4 * odd) return Order::big_endian;
  return std::nullopt;
}

// Half a character, of which there is none in text that an editor wrote, becomes U+FFFD.
std::string from_utf16(std::string_view bytes, Order order) {
  const auto unit = [&](size_t at) {
    const auto first = static_cast<uint8_t>(bytes[at]);
    const auto second = static_cast<uint8_t>(bytes[at + 1]);
    return order == Order::little_endian ? uint32_t{second} << 8 | first : uint32_t{first} << 8 | second;
  };
  std::string text;
  for (size_t at = 0; at + 1 < bytes.size(); at += 2) {
    uint32_t point = unit(at);
    if (at == 0 && point == 0xfeff) continue;
    const bool high = point >= 0xd800 && point < 0xdc00;
    const uint32_t low = high && at + 3 < bytes.size() ? unit(at + 2) : 0;
    if (low >= 0xdc00 && low < 0xe000) {
      point = 0x10000 + ((point - 0xd800) << 10) + (low - 0xdc00);
      at += 2;
    } else if (point >= 0xd800 && point < 0xe000) {
      point = 0xfffd;
    }
    append_utf8(text, point);
  }
  return text;
}

int line_at(std::string_view text, size_t end) {
  return 1 + line_ends(text, end);
}

// The bytes of the UTF-8 character at the beginning; 0: there is none.
size_t utf8_length(std::string_view text) {
  const auto first = static_cast<uint8_t>(text[0]);
  if (first < 0x80) return 1;
  const size_t length = first >= 0xf0 && first < 0xf5 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || text.size() < length) return 0;
  const auto follows = [](char c) { return (static_cast<uint8_t>(c) & 0xc0) == 0x80; };
  return std::all_of(text.begin() + 1, text.begin() + static_cast<ptrdiff_t>(length), follows) ? length : 0;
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

void append_utf8(std::string& out, uint32_t point) {
  const auto tail = [&](int shift) { out += static_cast<char>(0x80 | ((point >> shift) & 0x3f)); };
  if (point < 0x80) {
    out += static_cast<char>(point);
  } else if (point < 0x800) {
    out += static_cast<char>(0xc0 | (point >> 6));
    tail(0);
  } else if (point < 0x10000) {
    out += static_cast<char>(0xe0 | (point >> 12));
    tail(6);
    tail(0);
  } else {
    out += static_cast<char>(0xf0 | (point >> 18));
    tail(12);
    tail(6);
    tail(0);
  }
}

Result<std::string> decode_text(std::string bytes) {
  if (const auto order = utf16_order(bytes)) {
    bytes = from_utf16(bytes, *order);
  } else if (bytes.starts_with(kUtf8Mark)) {
    bytes.erase(0, kUtf8Mark.size());
  }
  const size_t null = bytes.find('\0');
  if (null == std::string::npos) return bytes;
  return make_fault("line {}: a zero byte, so this is not a text file; save it as UTF-8",
                    line_at(bytes, null));
}

Result<std::string> read_file(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return make_fault("{} is a directory, not a file", path);
  std::ifstream stream(path, std::ios::binary);
  if (!stream) return make_fault("cannot read {}: {}", path, std::strerror(errno));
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
  for (size_t at = 0; at < text.size();) {
    const size_t length = utf8_length(text.substr(at));
    if (length == 0) return line_at(text, at);
    at += length;
  }
  return 0;
}

}  // namespace paddock::config
