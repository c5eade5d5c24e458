// Java's Properties.load, on bytes: what Java reads as Latin-1 stays the bytes that it was, so a path in
// UTF-8 arrives as written.
#include <charconv>

#include "protocol/base/utf8.h"
#include "server/config/config.h"

namespace paddock::config {
namespace {

bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

bool ends_in_continuation(std::string_view line) {
  size_t backslashes = 0;
  while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') ++backslashes;
  return backslashes % 2 == 1;
}

std::string_view without_leading_blanks(std::string_view line) {
  while (!line.empty() && is_blank(line.front())) line.remove_prefix(1);
  return line;
}

// Natural lines end in \n, \r or \r\n.
class NaturalLines {
 public:
  explicit NaturalLines(std::string_view text) : rest_(text) {}

  std::optional<std::string_view> next() {
    if (rest_.empty()) return std::nullopt;
    ++number_;
    const size_t end = rest_.find_first_of("\r\n");
    const std::string_view line = rest_.substr(0, end);
    if (end == std::string_view::npos) {
      rest_ = {};
    } else {
      const bool two = rest_[end] == '\r' && end + 1 < rest_.size() && rest_[end + 1] == '\n';
      rest_.remove_prefix(end + (two ? 2 : 1));
    }
    return line;
  }
  int number() const { return number_; }
  std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
  int number_ = 0;
};

bool append_unicode(std::string& out, std::string_view digits) {
  if (digits.size() < 4) return false;
  uint32_t unit = 0;
  if (std::from_chars(digits.data(), digits.data() + 4, unit, 16).ptr != digits.data() + 4) return false;
  append_utf8(out, unit);
  return true;
}

// `lost`: there was a '\' before something that needs none.
Result<std::string> unescape(std::string_view text, int line, bool& lost) {
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      out += text[i];
      continue;
    }
    if (++i == text.size()) break;  // a continuation at the end of the file
    switch (text[i]) {
      case 't':
        out += '\t';
        break;
      case 'n':
        out += '\n';
        break;
      case 'r':
        out += '\r';
        break;
      case 'f':
        out += '\f';
        break;
      case 'u':
        if (!append_unicode(out, text.substr(i + 1))) {
          return make_fault("line {}: \\u needs four hexadecimal digits", line);
        }
        i += 4;
        break;
      default:
        lost = lost || std::string_view("\\=:#! \"'").find(text[i]) == std::string_view::npos;
        out += text[i];
    }
  }
  return out;
}

// Where the key of a logical line ends: at the first '=', ':' or blank that no '\' protects.
size_t end_of_key(std::string_view line) {
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\') {
      ++i;
    } else if (line[i] == '=' || line[i] == ':' || is_blank(line[i])) {
      return i;
    }
  }
  return line.size();
}

Result<PropertyLine> split_logical_line(std::string_view logical, int line) {
  const size_t key_end = end_of_key(logical);
  std::string_view value = without_leading_blanks(logical.substr(key_end));
  if (!value.empty() && (value.front() == '=' || value.front() == ':')) {
    value = without_leading_blanks(value.substr(1));
  }
  PropertyLine property;
  property.line = line;
  auto key = unescape(logical.substr(0, key_end), line, property.lost_backslash);
  if (!key) return key.fault();
  auto plain = unescape(value, line, property.lost_backslash);
  if (!plain) return plain.fault();
  property.key = std::move(*key);
  property.value = std::move(*plain);
  return property;
}

}  // namespace

Result<std::vector<PropertyLine>> parse_properties(std::string_view text) {
  std::vector<PropertyLine> properties;
  NaturalLines lines(text);
  while (auto natural = lines.next()) {
    const std::string_view first = without_leading_blanks(*natural);
    if (first.empty() || first.front() == '#' || first.front() == '!') continue;
    const int line = lines.number();
    std::string logical(first);
    for (std::string_view last = first; ends_in_continuation(last);) {
      auto more = lines.next();
      if (!more) break;
      logical.pop_back();
      last = without_leading_blanks(*more);
      logical += last;
    }
    auto property = split_logical_line(logical, line);
    if (!property) return property.fault();
    property->last_line = lines.number();
    properties.push_back(std::move(*property));
  }
  return properties;
}

std::vector<std::string_view> natural_lines(std::string_view text) {
  std::vector<std::string_view> found;
  NaturalLines lines(text);
  while (lines.next()) {
    const size_t length = text.size() - lines.rest().size();
    found.push_back(text.substr(0, length));
    text.remove_prefix(length);
  }
  return found;
}

}  // namespace paddock::config
