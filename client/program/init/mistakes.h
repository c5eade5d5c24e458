// Warnings about requests for servers that are valid, but probably not what the user means. Pure.
#pragma once

#include <string>
#include <vector>

#include "client/program/init/script.h"

namespace paddock::client::init {

// `request` has canonical names, and only servers as removals. `added`: the hosts that it has made members of
// `after`.
std::vector<std::string> likely_mistakes(const Request& request, const Inventory& after,
                                         const std::vector<std::string>& added, const Script& script);

}  // namespace paddock::client::init
