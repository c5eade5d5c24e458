#include "protocol/config/jaas.h"

#include <algorithm>
#include <array>
#include <optional>

#include "protocol/base/utf8.h"
#include "protocol/config/text_file.h"

namespace paddock::config {
namespace {

struct Token {
  enum class Kind { word, mark, end, broken };
  Kind kind = Kind::end;
  std::string text;
};

bool is_white_space(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == '\f';
}

bool is_mark(char c) {
  return c == '{' || c == '}' || c == ';' || c == '=';
}

// ', and what editors and web pages make of quotes. As part of a password nobody would find them.
constexpr auto kOtherQuotes = std::to_array<std::string_view>({
    "'",
    "\xe2\x80\x98",
    "\xe2\x80\x99",
    "\xe2\x80\x9c",
    "\xe2\x80\x9d",
});

class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  int line() const { return line_; }
  Token next() {
    if (!skip()) return {Token::Kind::broken, "a comment is not closed"};
    if (rest_.empty()) return {};
    const char first = rest_.front();
    if (is_mark(first)) {
      advance(1);
      return {Token::Kind::mark, std::string(1, first)};
    }
    if (first == '"') return quoted();
    const auto begins = [&](std::string_view quote) { return rest_.starts_with(quote); };
    if (std::any_of(kOtherQuotes.begin(), kOtherQuotes.end(), begins))
      return {Token::Kind::broken, "a value can be quoted only with \""};
    return word();
  }

 private:
  void advance(size_t count) {
    line_ += line_ends(rest_, count);
    rest_.remove_prefix(count);
  }
  void advance_to(size_t end) { advance(std::min(end, rest_.size())); }

  // Blanks and comments. False: a comment is not closed.
  bool skip() {
    while (!rest_.empty()) {
      if (is_white_space(rest_.front())) {
        advance(1);
      } else if (rest_.front() == '#' || rest_.starts_with("//")) {
        advance_to(rest_.find_first_of("\r\n"));
      } else if (rest_.starts_with("/*")) {
        const size_t end = rest_.find("*/", 2);
        if (end == std::string_view::npos) return false;
        advance(end + 2);
      } else {
        return true;
      }
    }
    return true;
  }

  Token quoted() {
    std::string value;
    const auto is_in_line = [&](size_t i) {
      return i < rest_.size() && rest_[i] != '\r' && rest_[i] != '\n';
    };
    for (size_t i = 1; is_in_line(i); ++i) {
      if (rest_[i] == '"') {
        advance(i + 1);
        return {Token::Kind::word, std::move(value)};
      }
      if (rest_[i] == '\\' && is_in_line(i + 1)) {
        add_escaped(value, ++i);
      } else {
        value += rest_[i];
      }
    }
    return {Token::Kind::broken, "a quote is not closed"};
  }

  // As Java's StreamTokenizer, which reads the same file for a client: \t, and up to three octal digits.
  // `at`: behind the '\'; left on the last character that belongs to it.
  void add_escaped(std::string& value, size_t& at) const {
    constexpr std::string_view kLetters = "abfnrtv";
    constexpr std::string_view kMeant = "\a\b\f\n\r\t\v";
    const auto is_octal = [&](size_t i) { return i < rest_.size() && rest_[i] >= '0' && rest_[i] <= '7'; };
    if (const size_t letter = kLetters.find(rest_[at]); letter != std::string_view::npos) {
      value += kMeant[letter];
    } else if (is_octal(at)) {
      const size_t most = rest_[at] <= '3' ? 3 : 2;
      uint32_t point = static_cast<uint32_t>(rest_[at] - '0');
      for (size_t digits = 1; digits < most && is_octal(at + 1); ++digits)
        point = point * 8 + static_cast<uint32_t>(rest_[++at] - '0');
      append_utf8(value, point);
    } else {
      value += rest_[at];
    }
  }

  Token word() {
    size_t end = 0;
    while (end < rest_.size() && !is_white_space(rest_[end]) && !is_mark(rest_[end]) && rest_[end] != '"')
      ++end;
    Token token{Token::Kind::word, std::string(rest_.substr(0, end))};
    if (token.text.ends_with(','))
      return {Token::Kind::broken, "options are separated by spaces, not by ','"};
    advance(end);
    return token;
  }

  std::string_view rest_;
  int line_ = 1;
};

class Parser {
 public:
  explicit Parser(std::string_view text) : scanner_(text) { take(); }

  Result<LoginSections> file() {
    LoginSections sections;
    while (token_.kind != Token::Kind::end && !fault_) {
      std::string name = word("the name of a section");
      expect("{");
      std::vector<LoginModule> modules;
      while (!at("}") && !fault_) modules.push_back(module());
      expect("}");
      if (at(";")) take();
      if (!fault_ && !sections.emplace(std::move(name), std::move(modules)).second)
        fail("a section that is there already");
    }
    if (fault_) return *fault_;
    return sections;
  }

 private:
  void take() {
    token_ = scanner_.next();
    if (token_.kind == Token::Kind::broken) fail(token_.text);
  }
  bool at(std::string_view mark) const { return token_.kind == Token::Kind::mark && token_.text == mark; }
  void fail(std::string_view what) {
    if (!fault_) fault_ = make_fault("line {}: {}", scanner_.line(), what);
  }
  void miss(std::string_view what) { fail(fmt::format("{} is missing", what)); }
  void expect(std::string_view mark) {
    if (!at(mark)) return fail(fmt::format("'{}' is missing", mark));
    take();
  }
  std::string word(std::string_view what) {
    if (token_.kind != Token::Kind::word) {
      miss(what);
      return {};
    }
    std::string text = std::move(token_.text);
    take();
    return text;
  }
  LoginModule module() {
    LoginModule module{word("a login module"), {}};
    if (module.name.empty()) miss("a login module");  // "" is a word, too
    word("required, requisite, sufficient or optional");
    while (!at(";") && !at("}") && !fault_) {
      std::string key = word("a key");
      expect("=");
      if (module.options.contains(key)) module.repeated.push_back(key);
      module.options[std::move(key)] = word("a value");
    }
    expect(";");
    return module;
  }

  Scanner scanner_;
  Token token_;
  std::optional<Fault> fault_;
};

}  // namespace

Result<LoginSections> parse_jaas(std::string_view text) {
  return Parser(text).file();
}

Result<LoginSections> load_jaas(const std::string& path) {
  const auto text = read_text(path);
  if (!text) return make_fault("java.security.auth.login.config: {}", text.fault().message);
  auto sections = parse_jaas(*text);
  if (!sections) return make_fault("{}, {}", path, sections.fault().message);
  return sections;
}

}  // namespace paddock::config
