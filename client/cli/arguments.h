// Arguments: the parsed flags and other words of a command, or the global options. A plain value. A flag is
// stored under FlagSpec::name, however it was spelled, and each fault names its flag.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/config/duration.h"

namespace paddock::client::cli {

struct Word {
  std::string text;
  bool quoted = false;  // at the prompt; then it is neither a flag nor a separator
  friend bool operator==(const Word&, const Word&) = default;
};

class Arguments {
 public:
  void add(std::string_view flag, std::string value = {}) { flags_.emplace(flag, std::move(value)); }
  void remove(std::string_view flag) { flags_.erase(std::string(flag)); }
  void set(std::string_view flag, std::string value) {
    remove(flag);
    add(flag, std::move(value));
  }

  bool has(std::string_view flag) const { return flags_.contains(flag); }
  std::string text(std::string_view flag, std::string_view otherwise = {}) const;
  std::vector<std::string> all(std::string_view flag) const;
  // These two return nothing without the flag.
  Result<std::optional<int64_t>> number(std::string_view flag) const;
  Result<std::optional<int64_t>> duration_ms(std::string_view flag, const config::DurationRule& rule) const;
  // A number that is not negative.
  Result<size_t> count_of(std::string_view flag, int64_t otherwise) const;

  size_t count() const { return words_.size(); }
  // Requires: index < count().
  const std::string& at(size_t index) const { return words_.at(index).text; }
  const std::vector<Word>& words() const { return words_; }
  std::vector<Word>& words() { return words_; }

  std::optional<std::vector<std::string>> child;  // the words after "--", if the command runs a program
  std::set<std::string_view> switched_off;        // as by --tls=false, which overrides a profile

 private:
  std::multimap<std::string, std::string, std::less<>> flags_;
  std::vector<Word> words_;
};

// Converts many flags and keeps the first fault, so that the caller checks once. A flag that is missing or
// invalid gives `otherwise`.
class FlagReader {
 public:
  explicit FlagReader(const Arguments& arguments) : arguments_(arguments) {}

  // With `base` 0, the prefixes 0x and 0 select hexadecimal and octal.
  int32_t integer(std::string_view flag, int32_t least, int32_t most, int32_t otherwise, int base = 0);
  int64_t duration_ms(std::string_view flag, int64_t otherwise, const config::DurationRule& rule = {});
  // Returns an index of `names`.
  size_t choice(std::string_view flag, const std::vector<std::string_view>& names, size_t otherwise = 0);
  void exclude(std::string_view flag, std::string_view other);
  void fail(std::string message);

  const Status& status() const { return status_; }

 private:
  const Arguments& arguments_;
  Status status_ = ok_status();
};

Result<int64_t> parse_number(std::string_view text, std::string_view what);

}  // namespace paddock::client::cli
