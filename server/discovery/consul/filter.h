// Filter: an expression of Consul's `filter` parameter, checked against the selectors of one endpoint. The
// servers and the agent both use it. docs/discovery.md describes the language.
//
// Owner: whoever renders one response. A waiting query keeps only the text, because compiled regular
// expressions are large. Any thread. Pure.
//
// Invariants
// 1. parse() finds every error, so accepts() cannot fail.
// 2. accepts() takes time that is linear in the size of the entry.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "protocol/base/result.h"
#include "server/discovery/consul/filter_schema.h"

namespace paddock::catalog {

struct FilterExpression;

class Filter {
 public:
  static constexpr size_t kMaxBytes = 8192;
  static constexpr int kMaxDepth = 32;  // of parentheses and `not`
  // RE2's instructions, for all regular expressions together. This bounds the work for each byte of a text.
  static constexpr int kMaxRegexSize = 4096;

  // The empty text gives the default filter, which accepts everything. The fault is for the client.
  static Result<Filter> parse(std::string_view text, FilterSchema schema);

  bool is_empty() const { return root_ == nullptr; }
  bool accepts(const FilterEntry& entry) const;
  // False if an element of a map with this key cannot affect any result.
  bool depends_on_key(std::string_view key) const;

 private:
  std::shared_ptr<const FilterExpression> root_;
};

}  // namespace paddock::catalog
