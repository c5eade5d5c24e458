#include "server/console/name_order.h"

#include <algorithm>
#include <cstddef>

namespace paddock::console {
namespace {

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// Removes the leading digits from `text`, and returns them without leading zeros.
std::string_view take_number(std::string_view& text) {
  size_t begin = 0;
  while (begin < text.size() && text[begin] == '0') ++begin;
  size_t end = begin;
  while (end < text.size() && is_digit(text[end])) ++end;
  const std::string_view number = text.substr(begin, end - begin);
  text.remove_prefix(end);
  return number;
}

// Negative, zero or positive, as strcmp().
int compare_numerically(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty()) {
    if (is_digit(a.front()) && is_digit(b.front())) {
      const std::string_view first = take_number(a);
      const std::string_view second = take_number(b);
      if (first.size() != second.size()) return first.size() < second.size() ? -1 : 1;
      if (const int order = first.compare(second); order != 0) return order;
    } else if (a.front() == b.front()) {
      a.remove_prefix(1);
      b.remove_prefix(1);
    } else {
      break;
    }
  }
  return a.substr(0, 1).compare(b.substr(0, 1));
}

size_t digits_from(std::string_view text, size_t begin) {
  size_t end = begin;
  while (end < text.size() && is_digit(text[end])) ++end;
  return end - begin;
}

}  // namespace

bool precedes_numerically(std::string_view a, std::string_view b) {
  // Siblings often share a long prefix. Only a number at its end affects the order.
  const size_t shorter = std::min(a.size(), b.size());
  size_t shared = 0;
  while (shared < shorter && a[shared] == b[shared]) ++shared;
  // Numbers of one width, such as sequence numbers, compare as their digits do.
  if (const size_t digits = digits_from(a, shared); digits > 0 && digits == digits_from(b, shared))
    return a[shared] < b[shared];
  while (shared > 0 && is_digit(a[shared - 1])) --shared;
  const int order = compare_numerically(a.substr(shared), b.substr(shared));
  return order != 0 ? order < 0 : a < b;
}

void sort_names(std::vector<std::string_view>& names, NameOrder order) {
  if (order == NameOrder::bytes) return std::sort(names.begin(), names.end());
  // With a lambda, the linker cannot choose an unoptimized instance of std::sort from another file.
  std::sort(names.begin(), names.end(),
            [](std::string_view a, std::string_view b) { return precedes_numerically(a, b); });
}

}  // namespace paddock::console
