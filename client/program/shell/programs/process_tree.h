// The descendants of this process, read from /proc.
#pragma once

#include <sys/types.h>

#include <vector>

namespace paddock::client::shell {

struct Descendant {
  pid_t pid = 0;
  pid_t group = 0;
  pid_t session = 0;
  bool is_zombie = false;
};

// Parents come before their children. Empty if /proc is missing or belongs to another PID namespace.
std::vector<Descendant> descendants();

}  // namespace paddock::client::shell
