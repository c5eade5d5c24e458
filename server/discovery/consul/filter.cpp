#include "server/discovery/consul/filter.h"

#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/text.h"
#include "server/discovery/consul/query.h"

namespace paddock::catalog {

struct FilterExpression {
  enum class Kind : uint8_t { any_of, all_of, none_of, equals, contains, matches, is_empty };

  Kind kind = Kind::any_of;
  std::vector<FilterExpression> operands = {};  // of the first three kinds; the rest is for the others
  Selector selector = {};
  bool is_negated = false;
  std::string text = {};
  int64_t number = 0;  // `text` as a number or a flag
  std::unique_ptr<const RE2> regex = {};
};

namespace {

using FilterKind = FilterExpression::Kind;

constexpr int64_t kMaxRegexMemoryBytes = 512 << 10;
// RE2 expands each \p{...} to hundreds of ranges before it applies any limit.
constexpr int kMaxUnicodeClasses = 32;

// With Go's prefixes for other bases.
std::optional<int64_t> parse_go_integer(std::string_view text) {
  if (text.size() < 2 || text[0] != '0') return parse_number(text);
  const std::string prefix = to_lower(text.substr(0, 2));
  const int base = prefix == "0x" ? 16 : prefix == "0b" ? 2 : prefix == "0o" ? 8 : 0;
  return base == 0 ? parse_number(text, 8) : parse_number(text.substr(2), base);
}

// Recursive descent without backtracking. Throws Fault.
class FilterParser {
 public:
  FilterParser(std::string_view text, FilterSchema schema)
      : size_(text.size()), rest_(text), schema_(schema) {}

  FilterExpression parse() {
    FilterExpression expression = sequence(FilterKind::any_of, 0);
    if (!rest_.empty()) expected("'and', 'or' or the end");
    return expression;
  }

 private:
  static constexpr std::string_view kNameBytes =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
  static constexpr std::string_view kLetters = kNameBytes.substr(0, 52);
  static constexpr std::string_view kDigits = kNameBytes.substr(52, 10);

  // Only the operator shows whether a name is a selector or an unquoted value.
  struct Operand {
    std::string text;
    std::vector<std::string> names = {};  // empty for a string or a number
  };

  [[noreturn]] void expected(std::string_view what) const {
    const bool needs_quotes = is_next("-/:.'");
    throw make_fault("expected {} at position {}{}", what, size_ - rest_.size() + 1,
                     needs_quotes ? R"(; quote keys and values as in Meta["a-b"] == "c-d")" : "");
  }

  bool is_next(std::string_view bytes, size_t offset = 0) const {
    return offset < rest_.size() && bytes.find(rest_[offset]) != std::string_view::npos;
  }

  std::string_view take_all(std::string_view bytes) {
    const std::string_view taken = rest_.substr(0, rest_.find_first_not_of(bytes));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  bool take(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }

  void skip_blanks() { take_all(" \t\r\n"); }

  bool symbol(std::string_view text) {
    skip_blanks();
    return take(text);
  }

  bool keyword(std::string_view word) {
    skip_blanks();
    return !is_next(kNameBytes, word.size()) && take(word);
  }

  // As in Consul, a backslash does not escape the quote.
  std::string quoted() {
    skip_blanks();
    if (!is_next("\"`")) expected("a quoted string");
    const char quote = rest_.front();
    const size_t end = rest_.find(quote, 1);
    if (end == std::string_view::npos) expected("a closing quote for the string");
    std::string text;
    for (std::string_view body = rest_.substr(1, end - 1); !body.empty();) {
      const char byte = body.front();
      body.remove_prefix(1);
      if (byte != '\\' || quote == '`') {
        text += byte;
      } else if (!take_go_escape(body, text)) {
        expected("valid escapes, or backticks around the string,");
      }
    }
    rest_.remove_prefix(end + 1);
    return text;
  }

  std::string number() {
    const std::string_view start = rest_;
    take("-");
    if (!take("0") && take_all(kDigits).empty()) expected("a selector or a value");
    if (take(".") && take_all(kDigits).empty()) expected("a digit");
    if (is_next(kNameBytes)) expected("the end of the number");
    return std::string(start.substr(0, start.size() - rest_.size()));
  }

  Operand operand() {
    skip_blanks();
    if (is_next("\"`")) return {quoted()};
    if (!is_next(kLetters)) return {number()};
    std::vector<std::string> names;
    do {
      if (!is_next(kLetters)) expected("a name that begins with a letter");
      names.emplace_back(take_all(kNameBytes));
      while (take("[")) {
        names.push_back(quoted());
        if (!symbol("]")) expected("']'");
      }
    } while (take("."));
    return {fmt::format("{}", fmt::join(names, ".")), names};
  }

  // A chain of `or` or `and` is flat, so only nesting uses the stack.
  FilterExpression sequence(FilterKind kind, int depth) {
    const bool is_or = kind == FilterKind::any_of;
    FilterExpression chain{kind};
    do {
      chain.operands.push_back(is_or ? sequence(FilterKind::all_of, depth) : term(depth));
    } while (keyword(is_or ? "or" : "and"));
    if (chain.operands.size() == 1) return std::move(chain.operands.front());
    return chain;
  }

  FilterExpression term(int depth) {
    if (depth > Filter::kMaxDepth)
      throw make_fault("use at most {} levels of parentheses and 'not'", Filter::kMaxDepth);
    if (keyword("not")) {
      FilterExpression negation{FilterKind::none_of};
      negation.operands.push_back(term(depth + 1));
      return negation;
    }
    if (!symbol("(")) return comparison();
    FilterExpression inner = sequence(FilterKind::any_of, depth + 1);
    if (!symbol(")")) expected("'and', 'or' or ')'");
    return inner;
  }

  FilterExpression comparison() {
    const Operand left = operand();
    if (symbol("==")) return checked(left, FilterKind::equals, false, operand().text);
    if (symbol("!=")) return checked(left, FilterKind::equals, true, operand().text);
    const bool has_is = keyword("is");
    const bool is_negated = keyword("not");
    if (has_is) {
      if (!keyword("empty")) expected("'empty'");
      return checked(left, FilterKind::is_empty, is_negated, "");
    }
    if (keyword("in")) return checked(operand(), FilterKind::contains, is_negated, left.text);
    if (keyword("contains")) return checked(left, FilterKind::contains, is_negated, operand().text);
    if (keyword("matches")) return checked(left, FilterKind::matches, is_negated, operand().text);
    expected("'==', '!=', 'in', 'contains', 'matches' or 'is empty'");
  }

  FilterExpression checked(const Operand& subject, FilterKind kind, bool is_negated,
                           const std::string& value) {
    if (subject.names.empty())
      throw make_fault("expected a selector instead of the value \"{}\"", subject.text);
    const Result<Selector> selector = find_selector(schema_, subject.names);
    if (!selector) throw Fault(selector.fault());
    const auto require = [&](bool condition, std::string_view what) {
      if (!condition) throw make_fault("the selector \"{}\" needs {}", subject.text, what);
    };
    FilterExpression result{kind, {}, *selector, is_negated, value};
    if (std::holds_alternative<Selector::Text>(selector->field)) {
      require(kind != FilterKind::is_empty, "'==', '!=', 'in', 'contains' or 'matches'");
      if (kind == FilterKind::matches) result.regex = compile(value);
    } else if (std::holds_alternative<Selector::Number>(selector->field)) {
      const std::optional<int64_t> integer = parse_go_integer(value);
      require(kind == FilterKind::equals && integer.has_value(), "'==' or '!=', and an integer");
      result.number = integer.value_or(0);
    } else if (std::holds_alternative<Selector::Flag>(selector->field)) {
      const std::optional<bool> flag = parse_go_flag(value);
      require(kind == FilterKind::equals && flag.has_value() && !value.empty(),
              "'==' or '!=', and true or false");
      result.number = flag.value_or(false) ? 1 : 0;
    } else if (std::holds_alternative<Selector::List>(selector->field)) {
      require(kind == FilterKind::is_empty, "'is empty', or the name of a field");
    } else {
      require(kind == FilterKind::contains || kind == FilterKind::is_empty, "'in', 'contains' or 'is empty'");
    }
    return result;
  }

  std::unique_ptr<const RE2> compile(const std::string& pattern) {
    for (size_t at = 1; at < pattern.size(); ++at) {
      if (pattern[at - 1] == '\\' && (pattern[at] == 'p' || pattern[at] == 'P')) ++unicode_classes_;
    }
    if (unicode_classes_ > kMaxUnicodeClasses)
      throw make_fault("use at most {} Unicode classes", kMaxUnicodeClasses);
    RE2::Options options;
    options.set_log_errors(false);
    options.set_never_capture(true);
    options.set_max_mem(kMaxRegexMemoryBytes);
    auto regex = std::make_unique<const RE2>(pattern, options);
    if (!regex->ok()) throw make_fault("the regular expression is not valid: {}", regex->error());
    regex_size_ += regex->ProgramSize();
    if (regex_size_ > Filter::kMaxRegexSize)
      throw make_fault("the regular expressions are too large; shorten them, or replace {{N}} with + or *");
    return regex;
  }

  const size_t size_;
  std::string_view rest_;
  const FilterSchema schema_;
  int regex_size_ = 0;
  int unicode_classes_ = 0;
};

// Applies one comparison to entries.
class FilterComparison {
 public:
  explicit FilterComparison(const FilterExpression& test) : test_(test) {}

  bool accepts(const FilterEntry& entry) const {
    const Selector::Parent& parent = test_.selector.parent;
    if (const auto* texts = std::get_if<Selector::TextMap>(&parent)) return accepts_key(read(entry, *texts));
    if (const auto* addresses = std::get_if<Selector::AddressMap>(&parent))
      return accepts_key(read(entry, *addresses));
    const auto* field = std::get_if<Selector::List>(&parent);
    if (field == nullptr) return accepts_element(entry);
    // One element is enough, also for a negated operator.
    const FilterEntry::List* list = read(entry, *field);
    return list != nullptr && std::any_of(list->begin(), list->end(),
                                          [this](const FilterEntry& one) { return accepts_element(one); });
  }

 private:
  template <class Value>
  static Value read(const FilterEntry& entry, Value FilterEntry::*field) {
    return field == nullptr ? Value() : entry.*field;
  }

  // In Consul, an absent key satisfies both `matches` and `not matches`.
  template <class Map>
  bool accepts_key(const Map* map) const {
    if (map != nullptr) {
      if (const auto found = map->find(test_.selector.key); found != map->end())
        return accepts_element(found->second);
    }
    return test_.is_negated || test_.kind == FilterKind::matches;
  }

  bool accepts_element(const std::string& text) const {
    return holds(std::string_view(text)) != test_.is_negated;
  }
  bool accepts_element(const services::TaggedAddress& tagged) const {
    FilterEntry entry;
    entry.address = tagged.address;
    entry.port = tagged.port;
    return accepts_element(entry);
  }
  bool accepts_element(const FilterEntry& entry) const {
    return std::visit([&](auto field) { return this->holds(read(entry, field)); }, test_.selector.field) !=
           test_.is_negated;
  }

  bool holds(std::string_view text) const {
    if (test_.regex)
      return test_.regex->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, nullptr, 0);
    return test_.kind == FilterKind::equals ? text == test_.text
                                            : text.find(test_.text) != std::string_view::npos;
  }
  bool holds(int64_t number) const { return number == test_.number; }
  bool holds(bool flag) const { return flag == (test_.number != 0); }
  bool holds(FilterEntry::Texts texts) const {
    if (test_.kind == FilterKind::is_empty) return texts.empty();
    return std::find(texts.begin(), texts.end(), test_.text) != texts.end();
  }
  template <class Value>
  bool holds(const std::map<std::string, Value>* map) const {
    if (test_.kind == FilterKind::is_empty) return map == nullptr || map->empty();
    return map != nullptr && map->contains(test_.text);
  }
  static bool holds(const FilterEntry::List* list) { return list == nullptr || list->empty(); }

  const FilterExpression& test_;
};

bool evaluate_filter(const FilterExpression& expression, const FilterEntry& entry) {
  if (expression.operands.empty()) return FilterComparison(expression).accepts(entry);
  const auto is_true = [&](const FilterExpression& one) { return evaluate_filter(one, entry); };
  if (expression.kind == FilterKind::any_of) return std::ranges::any_of(expression.operands, is_true);
  if (expression.kind == FilterKind::all_of) return std::ranges::all_of(expression.operands, is_true);
  return std::ranges::none_of(expression.operands, is_true);
}

bool filter_reads_key(const FilterExpression& expression, std::string_view key) {
  if (std::holds_alternative<Selector::TextMap>(expression.selector.field))
    return expression.kind == FilterKind::is_empty || expression.text == key;
  return expression.selector.key == key ||
         std::ranges::any_of(expression.operands,
                             [&](const FilterExpression& one) { return filter_reads_key(one, key); });
}

}  // namespace

Result<Filter> Filter::parse(std::string_view text, FilterSchema schema) {
  if (text.size() > kMaxBytes) return make_fault("Invalid filter: shorten it to {} bytes", kMaxBytes);
  Filter filter;
  try {
    if (!text.empty())
      filter.root_ = std::make_shared<const FilterExpression>(FilterParser(text, schema).parse());
  } catch (const Fault& fault) {
    return make_fault("Invalid filter: {}", fault.message);
  }
  return filter;
}

bool Filter::accepts(const FilterEntry& entry) const {
  return is_empty() || evaluate_filter(*root_, entry);
}

bool Filter::depends_on_key(std::string_view key) const {
  return !is_empty() && filter_reads_key(*root_, key);
}

}  // namespace paddock::catalog
