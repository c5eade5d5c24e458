// Reads JSON into a document within the limits of events.h, and writes documents. Pure.
//
// Invariants
// 1. Reading takes O(n log n) time, whatever the shape. Of a repeated name, the last value counts, and it
//    takes the position of the first.
// 2. Writing never fails: it replaces bytes that are not UTF-8 with U+FFFD. A caller whose text must not
//    change checks it with is_utf8() first.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/json/events.h"

namespace paddock::json {

// Keeps the order of the members, and searches them linearly. Do not search once for each member.
using Document = nlohmann::ordered_json;
// Sorts the members by name.
using SortedDocument = nlohmann::json;

// The fault names the limit, with FaultKind::too_large, or the position and cause of a syntax error.
Result<Document> read(std::string_view text, const Rules& rules = {});
Result<SortedDocument> read_sorted(std::string_view text, const Rules& rules = {});
// Also refuses any other value than an object. The fault begins with `what`, for example "the body".
Result<Document> read_object(std::string_view what, std::string_view text, const Rules& rules = {});
// For a caller that has nobody to tell the cause.
Document read_or_null(std::string_view text, const Rules& rules = {});

struct Style {
  int indent = -1;  // spaces for each level; -1 writes one line
  bool is_ascii = false;
};

std::string write(const Document& value, Style style = {});
std::string write(const SortedDocument& value, Style style = {});
// Returns `text` as a string of JSON, with its quotes.
std::string write_string(std::string_view text, Style style = {});

}  // namespace paddock::json
