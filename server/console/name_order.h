// The orders in which the console lists the children of a node. Pure.
#pragma once

#include <string_view>
#include <vector>

namespace paddock::console {

enum class NameOrder { bytes, numeric };

// A strict total order in which runs of digits compare by value, at any length: "p-2" precedes "p-10". Other
// characters compare as unsigned bytes, and so do names that differ only in leading zeros.
bool precedes_numerically(std::string_view a, std::string_view b);

void sort_names(std::vector<std::string_view>& names, NameOrder order);

}  // namespace paddock::console
