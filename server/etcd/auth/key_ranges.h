// KeyRanges: a union of key ranges, which tells in logarithmic time whether it covers another range. A range
// is a key and a range end as in etcd's requests. Immutable.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace paddock::etcd {

class KeyRanges {
 public:
  using Range = std::pair<std::string_view, std::string_view>;

  KeyRanges() = default;
  // Ignores ranges that are not valid.
  explicit KeyRanges(const std::vector<Range>& ranges);

  // The key is not empty, and the range holds at least one key.
  static bool is_valid(std::string_view key, std::string_view range_end);

  bool covers(std::string_view key, std::string_view range_end) const;
  // The ranges of all keys that it does not cover. They point into this object.
  std::vector<Range> gaps() const;

 private:
  struct Interval {
    std::string begin;
    std::string end;  // exclusive; empty: no upper bound
  };

  std::vector<Interval> intervals_;  // sorted; they neither overlap nor touch
};

}  // namespace paddock::etcd
