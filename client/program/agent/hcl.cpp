#include "client/program/agent/hcl.h"

#include <algorithm>
#include <cctype>

#include "protocol/base/text.h"
#include "protocol/config/text_file.h"
#include "protocol/json/document.h"
#include "server/discovery/consul/query.h"

namespace paddock::agent {
namespace {

// Throws Fault. JSON must have been validated, because it accepts the additions of HCL there too.
class HclParser {
 public:
  HclParser(std::string_view text, Syntax syntax) : rest_(text), is_json_(syntax == Syntax::json) {}

  HclValue document() {
    if (!is_json_) return object(0);
    HclValue root = value(0);
    if (root.kind != Kind::object) fail(root.line, "expected a JSON object");
    return root;
  }

 private:
  using Kind = HclValue::Kind;

  [[noreturn]] static void fail(int line, std::string_view cause) { throw make_fault("{}: {}", line, cause); }

  [[noreturn]] void expected(std::string_view what) const {
    if (rest_.empty()) fail(line_, fmt::format("expected {}, but the file ends", what));
    if (rest_.front() <= ' ' || rest_.front() > '~')
      fail(line_, fmt::format("expected {}, but found a character that is not printable ASCII", what));
    const bool is_operator = std::string_view("(+*?").find(rest_.front()) != std::string_view::npos;
    fail(line_, fmt::format("expected {}, but found '{}'{}", what, rest_.front(),
                            is_operator ? "; expressions are not supported" : ""));
  }

  std::string_view take(size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    line_ += static_cast<int>(std::count(taken.begin(), taken.end(), '\n'));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  void skip_space() {
    for (;;) {
      take(rest_.find_first_not_of(" \t\n"));
      if (rest_.starts_with('#') || rest_.starts_with("//")) {
        take(rest_.find('\n'));
      } else if (rest_.starts_with("/*")) {
        const size_t end = rest_.find("*/", 2);
        if (end == std::string_view::npos) fail(line_, "the comment is not closed");
        take(end + 2);
      } else {
        return;
      }
    }
  }

  bool accept(std::string_view token) {
    skip_space();
    if (!rest_.starts_with(token)) return false;
    take(token.size());
    return true;
  }

  // A name, a number or a keyword. Empty if none follows.
  std::string_view word() {
    size_t size = 0;
    for (const unsigned char c : rest_) {
      if (std::isalnum(c) == 0 && c != '_' && c != '-' && c != '.' && (c != '+' || size == 0)) break;
      ++size;
    }
    return take(size);
  }

  void limit_depth(size_t depth) const {
    if (depth > json::kMaxDepth)
      fail(line_, fmt::format("it nests more than {} levels deep", json::kMaxDepth));
  }

  // At depth 0 it ends with the file, and otherwise with a brace.
  HclValue object(size_t depth) {
    HclValue result{Kind::object, line_};
    for (;;) {
      skip_space();
      if (depth == 0 ? rest_.empty() : accept("}")) return result;
      if (rest_.empty()) fail(result.line, "the '{' is not closed");
      result.items.push_back(member(depth, false));
      accept(",");
    }
  }

  HclValue member(size_t depth, bool is_label) {
    limit_depth(depth);
    const int line = line_;
    const bool is_quoted = accept("\"");
    std::string name = is_quoted ? quoted() : std::string(word());
    if (!is_quoted && name.empty()) expected(is_label ? "'=' or '{'" : "a name");
    HclValue result;
    if (accept("{")) {
      result = object(depth + 1);
    } else if (!is_label && accept(is_json_ ? ":" : "=")) {
      result = value(depth);
    } else if (line_ != line || rest_.starts_with('=')) {
      fail(line, "expected NAME = VALUE or NAME { ... }");
    } else {
      result.items.push_back(member(depth + 1, true));
    }
    result.name = std::move(name);
    result.line = line;
    return result;
  }

  HclValue list(size_t depth) {
    HclValue result{Kind::list, line_};
    while (!accept("]")) {
      if (accept(",")) continue;
      if (rest_.empty()) fail(result.line, "the '[' is not closed");
      result.items.push_back(value(depth));
      if (!accept(",") && !rest_.starts_with(']')) expected("',' or ']'");
    }
    return result;
  }

  HclValue value(size_t depth) {
    limit_depth(depth);
    if (accept("{")) return object(depth + 1);
    if (accept("[")) return list(depth + 1);
    const int line = line_;
    if (accept("\"")) return {Kind::string, line, quoted()};
    if (accept("<<")) return {Kind::string, line, heredoc()};
    return {Kind::literal, line, literal()};
  }

  std::string literal() {
    std::string_view text = word();
    if (text.empty()) expected("a value");
    if (text.ends_with(".0") && parse_number(text.substr(0, text.size() - 2))) text.remove_suffix(2);
    const bool is_octal = text.starts_with('0') && text.find_first_of("xX") == std::string_view::npos;
    if (const auto number = is_octal ? parse_number(text, 8) : parse_decoded(text))
      return std::to_string(*number);
    if (json::find_error(text))
      fail(line_, "the value is not valid: a string needs double quotes, and expressions are not supported");
    return std::string(text);
  }

  // After the opening quote.
  std::string quoted() {
    if (is_json_) return json_string();
    const int line = line_;
    std::string text;
    size_t braces = 0;  // within "${...}", quotes, line breaks and escapes stand for themselves
    for (;;) {
      if (rest_.empty() || (braces == 0 && rest_.front() == '\n')) fail(line, "the string is not closed");
      const char c = take(1).front();
      if (braces == 0 && c == '"') return text;
      if (braces == 0 && c == '\\') {
        if (!catalog::take_go_escape(rest_, text))
          fail(line_, "the string has an invalid escape; write a backslash as \\\\");
        continue;
      }
      text += c;
      if (braces == 0 && c == '$' && rest_.starts_with('{')) {
        text += take(1);
        braces = 1;
      } else if (braces > 0 && c == '{') {
        ++braces;
      } else if (braces > 0 && c == '}') {
        --braces;
      }
    }
  }

  std::string json_string() {
    size_t end = 0;
    while (end < rest_.size() && rest_[end] != '"') end += rest_[end] == '\\' ? 2 : 1;
    return json::read(fmt::format("\"{}", take(end + 1)))->get<std::string>();
  }

  // After "<<". With "<<-", the indentation of the end marker is removed if every line has it.
  std::string heredoc() {
    const int start = line_;
    const bool is_indented = rest_.starts_with('-');
    if (is_indented) take(1);
    const std::string_view marker = word();
    if (marker.empty() || !trim(take(rest_.find('\n'))).empty())
      fail(start, "a heredoc begins with <<NAME and a line break");
    std::vector<std::string_view> lines;
    do {
      if (take(1).empty()) fail(start, fmt::format("the heredoc has no line with only {}", marker));
      lines.push_back(take(rest_.find('\n')));
    } while (trim(lines.back()) != marker);
    std::string_view indentation = lines.back().substr(0, is_indented ? lines.back().find(marker) : 0);
    lines.pop_back();
    for (const std::string_view line : lines) {
      if (!line.starts_with(indentation)) indentation = {};
    }
    std::string text;
    for (const std::string_view line : lines) text.append(line.substr(indentation.size())).append("\n");
    return text;
  }

  std::string_view rest_;
  const bool is_json_;
  int line_ = 1;
};

std::string with_line_feeds(std::string_view text) {
  std::string result;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text.substr(at, 2) != "\r\n") result += text[at] == '\r' ? '\n' : text[at];
  }
  return result;
}

Status validate_json(std::string_view text) {
  const auto error = json::find_error(text);
  if (!error) return ok_status();
  return make_fault("{}: {}", 1 + config::line_ends(text, std::min(error->offset - 1, text.size())),
                    error->cause);
}

}  // namespace

Result<HclValue> parse_hcl(std::string_view text, Syntax syntax) {
  if (text.size() > json::kMaxBytes) return make_fault("1: the file has more than {} bytes", json::kMaxBytes);
  text = config::without_utf8_mark(text);
  if (trim(text).empty()) return HclValue{};
  if (const int line = config::first_legacy_line(text)) return make_fault("{}: the text is not UTF-8", line);
  const std::string lines = with_line_feeds(text);
  if (syntax == Syntax::json) {
    if (const Status valid = validate_json(lines); !valid) return valid.fault();
  }
  try {
    return HclParser(lines, syntax).document();
  } catch (const Fault& fault) {
    return fault;
  }
}

}  // namespace paddock::agent
