// A set of keys in etcd's notation. The views do not own their bytes.
#pragma once

#include <string_view>

namespace paddock::etcd {

inline constexpr std::string_view kZeroByte{"\0", 1};

struct KeyRange {
  std::string_view key{};
  std::string_view end{};  // empty: `key` alone; one zero byte: no upper bound; otherwise exclusive

  bool is_single() const { return end.empty(); }
  bool is_open() const { return end == kZeroByte; }
  bool is_empty() const { return !is_single() && !is_open() && end <= key; }
  // Whether `other` lies above all keys of the range.
  bool ends_before(std::string_view other) const {
    return is_single() ? other > key : !is_open() && other >= end;
  }
  bool contains(std::string_view other) const {
    return is_single() ? other == key : other >= key && !ends_before(other);
  }
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

}  // namespace paddock::etcd
