// $PADDOCK_PROFILE takes precedence over $PADDOCK_SERVER. A script that sets only the second may therefore
// reach another ensemble than its author meant. This detects that. cli::Command::destroys says which
// commands must not run then.
#pragma once

#include <string>

#include "client/cli/parse.h"
#include "client/cli/profile.h"

namespace paddock::client::shell {

// Describes the conflict, or is empty if there is none. `options` are the global ones, with a program's own
// --server. It contacts no server, but may wait a moment for DNS.
std::string server_conflict(const cli::Profile& profile, const cli::Arguments& options,
                            const cli::Command* command);
// The ways out, for messages about a conflict.
inline constexpr std::string_view kConflictAdvice = "Choose with -s or --profile, or unset one variable";

}  // namespace paddock::client::shell
