// Checks of paths as they were typed, before they are resolved. An unset variable in a script turns
// "/app/$NAME" into a different valid path, and only the typed text still shows that. Pure.
#pragma once

#include <string_view>

#include "protocol/base/result.h"

namespace paddock::client::shell {

enum class PathUse {
  read,
  change,
  destroy,            // a change that deletes the node, or replaces its subtree
  create_sequential,  // the server appends a number, so the last component may be empty
};

// Applies the rules of Apache ZooKeeper's client library. The fault has Apache's wording.
Status check_zookeeper_path(std::string_view typed, PathUse use);

// Applies the rules of `paddock`: a path that is changed is not empty and has no empty component. One that
// is destroyed does not end with a slash either.
Status check_shell_path(std::string_view typed, PathUse use);

}  // namespace paddock::client::shell
