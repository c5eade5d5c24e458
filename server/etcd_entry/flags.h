// The flags of etcd 3.4 to 3.7, and the two ways to set them besides the configuration file: the command line
// in the syntax of Go's flag package, and the ETCD_* variables. Pure.
//
// Invariant: every value in a Flags has the syntax of its flag's type.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::etcd_entry {

using Environment = std::map<std::string, std::string, std::less<>>;
// Empty if the variable is not set.
std::string variable_of(const Environment& environment, std::string_view name);

struct FlagSpec {
  // An obsolete flag takes a value only after "=", like a boolean, but any value.
  enum class Type : uint8_t { text, boolean, integer, natural, duration, obsolete };
  enum class Handling : uint8_t {
    translated,
    ignored,             // it tunes something that Paddock does not have
    refused,             // unless its value is empty, false or `harmless`
    refused_with_peers,  // the same, but a lone member has no peer ports to which it could apply
  };

  std::string_view name;
  Type type = Type::text;
  Handling handling = Handling::ignored;
  std::string_view description{};  // for --help, or the reason for a refusal
  std::string_view harmless{};
  bool was_experimental = false;  // earlier versions have it as experimental-NAME
};

std::span<const FlagSpec> flag_specs();
// Also finds a flag under its experimental name. Null if etcd has no such flag.
const FlagSpec* find_flag(std::string_view name);

// The flags that were set, under their current names.
class Flags {
 public:
  // `source` names the flag, variable or key in messages. The last value applies.
  Status set(const FlagSpec& flag, std::string_view value, std::string source);

  bool has(std::string_view name) const { return values_.contains(name); }
  // An empty value counts as not set.
  std::string text(std::string_view name, std::string_view otherwise = "") const;
  bool is_on(std::string_view name) const { return text(name) == "true"; }
  std::optional<int64_t> number(std::string_view name) const;
  // Where the flag was set, or "--name" if it was not.
  std::string source(std::string_view name) const;
  Fault fault(std::string_view name, std::string_view reason) const;

 private:
  struct Value {
    std::string text;
    std::string source;
  };
  std::map<std::string, Value, std::less<>> values_;
};

struct Arguments {
  Flags flags;
  bool wants_help = false;
  std::optional<std::string> operand;  // the first argument that is not a flag, where Go stops parsing
};
Result<Arguments> parse_arguments(const std::vector<std::string>& words);

// Adds the ETCD_* variables that are not empty. As in etcd, a variable for a flag that is already set is a
// fault, and unknown variables only get a notice.
Status add_variables(const Environment& environment, Flags& flags, std::vector<std::string>& notices);

// A duration in Go's syntax, such as "1h30m" or "0.5s", rounded to milliseconds.
std::optional<int64_t> parse_duration_ms(std::string_view text);

std::string help_text();

}  // namespace paddock::etcd_entry
