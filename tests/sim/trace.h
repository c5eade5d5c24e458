// Trace: what happened, told line by line. Its hash is the run's fingerprint: the same seed gives the same
// hash. It covers the lines and all output of the servers (output_hash.h). The last lines are kept for whoever
// has to explain a failure.
#pragma once

#include <fmt/format.h>  // clang 14 and libfmt.so name the parts of its core differently

#include <cstdint>
#include <cstdio>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace paddock::sim {

// "3:7" for (3,7).
inline std::string text(Zxid zxid) {
  return fmt::format("{}:{}", zxid.epoch(), zxid.counter());
}

class Trace {
 public:
  // `out`: receives each line, after the low bits of the hash so far; null: none.
  explicit Trace(std::FILE* out) : out_(out), tail_(kTail) {}

  template <class... Args>
  void tell(Instant now, fmt::format_string<Args...> format, Args&&... args) {
    line_.clear();
    fmt::format_to(std::back_inserter(line_), "{:>10}.{:03} ", now.ns / 1'000'000, now.ns / 1'000 % 1'000);
    fmt::format_to(std::back_inserter(line_), format, std::forward<Args>(args)...);
    keep();
  }

  // These change the hash, and add no line.
  void absorb(std::string_view bytes);
  // FNV over words: fast, and the same on every machine. Each step is a bijection, so one changed word always
  // changes the result.
  void absorb(uint64_t word) {
    hash_ = (hash_ ^ word) * 0x100000001b3ULL;
    hash_ ^= hash_ >> 29;
  }

  uint64_t hash() const { return hash_; }
  uint64_t lines() const { return lines_; }
  // The last lines, oldest first.
  void print_tail(std::FILE* to) const;

 private:
  static constexpr size_t kTail = 400;
  void keep();

  std::FILE* out_;
  std::string line_;
  uint64_t hash_ = 0xcbf29ce484222325ULL;
  uint64_t lines_ = 0;
  std::vector<std::string> tail_;  // a ring
};

}  // namespace paddock::sim
