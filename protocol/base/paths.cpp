#include "protocol/base/paths.h"

#include <array>
#include <boost/nowide/utf/utf.hpp>
#include <cstdint>
#include <cstring>

#include "protocol/base/check.h"

namespace paddock {
namespace {

bool is_legal_code_point(uint32_t point) {
  return point > 0x1f && !(point >= 0x7f && point <= 0x9f) && !(point >= 0xd800 && point <= 0xf8ff) &&
         point < 0xfff0;
}

// Whether all bytes lie between ' ' and '~', as in nearly every path. Requires: there are eight at least.
bool is_printable_ascii(std::string_view text) {
  constexpr uint64_t kEachByte = 0x0101010101010101;
  // The lowest byte that is out of range gets its high bit set: no carry reaches it.
  const auto outliers_at = [text](size_t at) {
    uint64_t bytes = 0;
    std::memcpy(&bytes, text.data() + at, sizeof bytes);
    return (bytes - ' ' * kEachByte) | (bytes + kEachByte);
  };
  const size_t last = text.size() - sizeof(uint64_t);
  uint64_t outliers = outliers_at(last);
  for (size_t at = 0; at < last; at += sizeof(uint64_t)) outliers |= outliers_at(at);
  return (outliers & 0x80 * kEachByte) == 0;
}

bool has_legal_characters(std::string_view path) {
  if (path.size() >= sizeof(uint64_t) && is_printable_ascii(path)) return true;
  for (auto next = path.begin(); next != path.end();) {
    // Ill-formed bytes yield a value above every code point.
    if (!is_legal_code_point(boost::nowide::utf::utf_traits<char>::decode(next, path.end()))) return false;
  }
  return true;
}

bool is_legal_component(std::string_view name) { return !name.empty() && name != "." && name != ".."; }

}  // namespace

bool is_valid_path(std::string_view path) {
  if (path.empty() || path[0] != '/') return false;
  if (path == "/") return true;
  if (!has_legal_characters(path)) return false;
  std::string_view rest = path.substr(1);
  while (true) {
    const size_t slash = rest.find('/');
    if (!is_legal_component(rest.substr(0, slash))) return false;
    if (slash == std::string_view::npos) return true;
    rest.remove_prefix(slash + 1);
  }
}

bool names_a_node(std::string_view path) {
  const size_t slash = path.rfind('/');
  if (slash == path.npos || slash + 1 == path.size() || path.front() != '/') return false;
  return slash == 0 || path[slash - 1] != '/';  // "//a" would come to lie where "/a" does
}

std::string_view parent_path(std::string_view path) {
  const size_t slash = path.rfind('/');
  PADDOCK_CHECK(slash != std::string_view::npos, "no parent of '{}'", path);
  return slash == 0 ? path.substr(0, 1) : path.substr(0, slash);
}

std::string_view last_component(std::string_view path) {
  const size_t slash = path.rfind('/');
  PADDOCK_CHECK(slash != std::string_view::npos, "no last component of '{}'", path);
  return path.substr(slash + 1);
}

bool is_special_path(std::string_view path) {
  return path == "/" || path == "/zookeeper" || path == "/zookeeper/quota" || path == "/zookeeper/config";
}

bool is_at_or_below(std::string_view path, std::string_view ancestor) {
  if (ancestor == "/") return !path.empty() && path[0] == '/';
  return path.starts_with(ancestor) && (path.size() == ancestor.size() || path[ancestor.size()] == '/');
}

}  // namespace paddock
