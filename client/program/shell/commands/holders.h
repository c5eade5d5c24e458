// The command `holders`: who holds a lock or a semaphore or leads an election, and who waits for it. It reads
// the znode layouts of kazoo and Curator, so it also shows contenders that use those libraries.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

Command holders_command();

}  // namespace paddock::client::shell
