#include "protocol/json/events.h"

#include <fmt/format.h>

#include <istream>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "protocol/json/unicode.h"

namespace paddock::json {
namespace {

// The library's message also quotes the input.
std::string syntax_error_cause(std::string_view message) {
  constexpr std::string_view kBeforeCause = " - ";
  const size_t start = message.find(kBeforeCause);
  if (start == std::string_view::npos) return "a number is out of range";
  message.remove_prefix(start + kBeforeCause.size());
  return std::string(message.substr(0, message.find("; last read")));
}

// Stands between the library's parser, which is not recursive, and a handler.
class LimitGuard {
 public:
  LimitGuard(Handler& handler, const Rules& rules) : handler_(handler), rules_(rules) {}

  Error take_error() { return std::move(error_); }

  bool null() { return handler_.null(); }
  bool boolean(bool value) { return handler_.boolean(value); }
  bool number_integer(int64_t value) { return handler_.number_integer(value); }
  bool number_unsigned(uint64_t value) { return handler_.number_unsigned(value); }
  bool number_float(double value, const std::string& text) { return handler_.number_float(value, text); }
  bool string(std::string& text) { return handler_.string(text); }
  bool binary(nlohmann::json::binary_t&) { return false; }  // JSON has none

  bool start_object(size_t) { return descend() && handler_.start_object(); }
  bool start_array(size_t) { return descend() && handler_.start_array(); }
  bool key(std::string& name) {
    if (++members_.back() <= rules_.max_members) return handler_.key(name);
    return exceed(fmt::format("an object has more than {} members", rules_.max_members));
  }
  bool end_object() {
    members_.pop_back();
    return handler_.end_object();
  }
  bool end_array() {
    members_.pop_back();
    return handler_.end_array();
  }

  bool parse_error(size_t offset, const std::string&, const nlohmann::json::exception& error) {
    error_ = {Error::Kind::syntax, syntax_error_cause(error.what()), offset};
    return false;
  }

 private:
  bool descend() {
    members_.push_back(0);
    return members_.size() <= rules_.max_depth ||
           exceed(fmt::format("it nests more than {} levels deep", rules_.max_depth));
  }

  bool exceed(std::string cause) {
    error_ = {Error::Kind::limit, std::move(cause)};
    return false;
  }

  Handler& handler_;
  const Rules& rules_;
  std::vector<size_t> members_;  // so far, of each open list or object
  Error error_{Error::Kind::stopped_by_handler, ""};
};

// Reads the text in place. A streambuf wants mutable pointers, but writes nothing through these.
class TextInput : public std::streambuf {
 public:
  explicit TextInput(std::string_view text) {
    char* const begin = const_cast<char*>(text.data());
    setg(begin, begin, begin + text.size());
  }

  size_t offset() const { return static_cast<size_t>(gptr() - eback()); }
};

std::optional<Error> run_parser(std::streambuf& input, Handler& handler, const Rules& rules) {
  std::istream stream(&input);
  LimitGuard guard(handler, rules);
  if (nlohmann::json::sax_parse(stream, &guard, nlohmann::json::input_format_t::json, !rules.ignores_rest))
    return std::nullopt;
  return guard.take_error();
}

}  // namespace

std::optional<Error> read_events(std::string_view text, Handler& handler, const Rules& rules) {
  if (text.size() > rules.max_bytes)
    return Error{Error::Kind::limit, fmt::format("it has more than {} bytes", rules.max_bytes)};
  const auto repaired = rules.broken_text == BrokenText::replace ? replace_broken_text(text) : std::nullopt;
  TextInput input(repaired ? std::string_view(*repaired) : text);
  std::optional<Error> error = run_parser(input, handler, rules);
  if (error && error->kind != Error::Kind::syntax) error->offset = input.offset();
  return error;
}

std::optional<Error> read_events(std::streambuf& input, Handler& handler) {
  return run_parser(input, handler, {});
}

std::optional<Error> find_error(std::string_view text, const Rules& rules) {
  Handler ignore;
  return read_events(text, ignore, rules);
}

}  // namespace paddock::json
