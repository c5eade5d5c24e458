// Suggestions for mistyped commands, options and flags. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/cli/command.h"

namespace paddock::client::cli {

// Returns the names that are closest to `typed`, ignoring letter case and leading dashes. The result is empty
// if no name is close. Longer words may contain more typing errors.
std::vector<std::string_view> closest_names(std::string_view typed,
                                            const std::vector<std::string_view>& names);

// "; did you mean 'ls' or 'lock'?", or an empty string for an empty list.
std::string did_you_mean(const std::vector<std::string_view>& names);

// The same for an unknown command or flag.
std::string suggest_command(const CommandTable& table, std::string_view name);
std::string suggest_flag(const std::vector<FlagSpec>& flags, std::string_view name);

}  // namespace paddock::client::cli
