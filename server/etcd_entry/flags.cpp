#include "server/etcd_entry/flags.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/config/duration.h"

namespace paddock::etcd_entry {
namespace {

constexpr std::string_view kVariablePrefix = "ETCD_";

std::optional<bool> parse_go_boolean(std::string_view text) {
  for (const std::string_view word : {"1", "t", "T", "true", "TRUE", "True"}) {
    if (text == word) return true;
  }
  for (const std::string_view word : {"0", "f", "F", "false", "FALSE", "False"}) {
    if (text == word) return false;
  }
  return std::nullopt;
}

std::optional<int64_t> parse_go_integer(std::string_view text) {
  std::string digits = to_lower(text);
  std::erase(digits, '_');
  if (digits.starts_with("0x")) return parse_decoded(digits);
  return parse_number(digits, digits.starts_with('0') ? 8 : 10);
}

// Returns the value in the form in which Flags stores it.
Result<std::string> checked_value(FlagSpec::Type type, std::string_view value) {
  using Type = FlagSpec::Type;
  if (type == Type::boolean) {
    const auto is_on = parse_go_boolean(value);
    if (!is_on) return make_fault("it is neither true nor false");
    return std::string(*is_on ? "true" : "false");
  }
  if (type == Type::integer || type == Type::natural) {
    const auto number = parse_go_integer(value);
    if (!number) return make_fault("it is not a whole number");
    if (type == Type::natural && *number < 0) return make_fault("it is negative");
    return std::to_string(*number);
  }
  if (type == Type::duration && !parse_duration_ms(value))
    return make_fault("it is not a duration such as 5s");
  return std::string(value);
}

const FlagSpec* flag_of_variable(std::string_view variable) {
  if (variable != to_upper(variable) || variable.find('-') != std::string_view::npos) return nullptr;
  std::string name = to_lower(variable.substr(kVariablePrefix.size()));
  std::ranges::replace(name, '_', '-');
  return find_flag(name);
}

}  // namespace

std::string variable_of(const Environment& environment, std::string_view name) {
  const auto found = environment.find(name);
  return found == environment.end() ? "" : found->second;
}

Status Flags::set(const FlagSpec& flag, std::string_view value, std::string source) {
  auto text = checked_value(flag.type, value);
  if (!text) return make_fault("invalid value \"{}\" for {}: {}", value, source, text.fault().message);
  values_[std::string(flag.name)] = {std::move(*text), std::move(source)};
  return ok_status();
}

std::string Flags::text(std::string_view name, std::string_view otherwise) const {
  const auto found = values_.find(name);
  return found == values_.end() || found->second.text.empty() ? std::string(otherwise) : found->second.text;
}

std::optional<int64_t> Flags::number(std::string_view name) const {
  return parse_number(text(name));
}

std::string Flags::source(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? fmt::format("--{}", name) : found->second.source;
}

Fault Flags::fault(std::string_view name, std::string_view reason) const {
  return make_fault("{}: {}", source(name), reason);
}

Result<Arguments> parse_arguments(const std::vector<std::string>& words) {
  Arguments arguments;
  size_t next = 0;
  while (next < words.size() && words[next].size() > 1 && words[next].starts_with('-')) {
    const std::string_view word = words[next++];
    if (word == "--") break;
    const std::string_view assignment = word.substr(word.starts_with("--") ? 2 : 1);
    if (assignment.starts_with('-') || assignment.starts_with('='))
      return make_fault("bad flag syntax: {}", word);
    const size_t equals = assignment.find('=');
    const std::string_view name = assignment.substr(0, equals);
    if (name == "h" || name == "help") {
      arguments.wants_help = true;
      return arguments;
    }
    const FlagSpec* const flag = find_flag(name);
    if (flag == nullptr) return make_fault("flag provided but not defined: -{}", name);
    std::string_view value = "true";
    if (equals != std::string_view::npos) {
      value = assignment.substr(equals + 1);
    } else if (flag->type != FlagSpec::Type::boolean && flag->type != FlagSpec::Type::obsolete) {
      if (next == words.size()) return make_fault("flag needs an argument: -{}", name);
      value = words[next++];
    }
    if (auto set = arguments.flags.set(*flag, value, fmt::format("--{}", name)); !set) return set.fault();
  }
  if (next < words.size()) arguments.operand = words[next];
  return arguments;
}

Status add_variables(const Environment& environment, Flags& flags, std::vector<std::string>& notices) {
  const Flags given = flags;
  std::vector<std::string_view> unknown;
  for (const auto& [variable, value] : environment) {
    // Images set ETCD_VERSION to describe themselves.
    if (!variable.starts_with(kVariablePrefix) || variable == "ETCD_VERSION") continue;
    const FlagSpec* const flag = flag_of_variable(variable);
    if (flag == nullptr) {
      unknown.push_back(variable);
    } else if (given.has(flag->name)) {
      return make_fault("conflicting environment variable {} is shadowed by the flag {}; remove one of them",
                        variable, given.source(flag->name));
    } else if (!value.empty()) {
      if (auto set = flags.set(*flag, value, variable); !set) return set;
    }
  }
  if (!unknown.empty())
    notices.push_back(fmt::format("unrecognized environment variables: {}", fmt::join(unknown, ", ")));
  return ok_status();
}

std::optional<int64_t> parse_duration_ms(std::string_view text) {
  constexpr double kMaxMs = 9223372036854.0;  // Go counts nanoseconds in 64 bits
  const auto ms = config::go_duration_ms(text);
  if (!ms || std::abs(*ms) > kMaxMs) return std::nullopt;
  return std::llround(*ms);
}

}  // namespace paddock::etcd_entry
