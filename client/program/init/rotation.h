// The rounds of `paddock init --new-ca`. Each ends with a rolling restart, which closes the old connections
// and gives every session a new password. Pure.
//
//   round   trusted CAs   certificates   session secrets   super password
//   1       old, new      old            old, new          old
//   2       old, new      new            new, old          old
//   3       new           new            new               new
//
// Servers with consecutive rounds work together, so install.sh takes a round only if all have the one before.
#pragma once

#include <cstdint>
#include <optional>

#include "client/program/init/script.h"

namespace paddock::client::init {

// Moves the plan's inventory to `round`, or else to the next one, and adds the steps. An earlier round is
// allowed, because its commands may never have run. A fault means that `round` is invalid.
Status plan_round(std::optional<int64_t> round, Plan& plan, Script& script);

}  // namespace paddock::client::init
