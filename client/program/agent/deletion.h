// A recursive deletion that does not fit into one transaction, and is therefore not atomic. Pure.
#pragma once

#include <vector>

#include "client/program/agent/store.h"

namespace paddock::agent {

// The commands that delete all keys of the subtree, and then its empty directories. Each fits into one multi.
std::vector<Command> deletion_of(const Layout& layout, const Subtree& subtree);

}  // namespace paddock::agent
