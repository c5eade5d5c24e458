// How much memory and disk this process may still use.
//
// Sources: /proc/meminfo; memory.max, memory.current and memory.stat of the process's control groups, and
// what the first version calls them; statvfs.
#pragma once

#include <cstdint>
#include <string>

namespace paddock {

// In bytes, without what would have to be swapped out. INT64_MAX: nothing is known of a limit.
int64_t memory_left();

// The lowest memory limit of the process's control groups, in bytes. INT64_MAX: there is none.
int64_t control_group_memory_limit();

// In bytes, for a user without privileges; INT64_MAX: not known.
int64_t disk_left(const std::string& directory);

}  // namespace paddock
