// How much memory and disk this process may still use.
//
// Sources: /proc/meminfo; memory.max, memory.current and memory.stat of the process's control groups, and
// what the first version calls them; statvfs. A value that is missing, malformed or impossible limits
// nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace paddock {

// In bytes, with the caches that the kernel can drop, and without swap. INT64_MAX: no limit is known.
int64_t memory_left();
// `root` holds proc and sys. `own_bytes` counts as the usage of a control group that reports none.
int64_t memory_left(const std::string& root, int64_t own_bytes);

// The lowest memory limit of the process's control groups, in bytes. INT64_MAX: there is none.
int64_t control_group_memory_limit(const std::string& root = "/");

// The memory of the sockets in the process's own control group, in bytes. 0 with the first version of control
// groups, where sockets do not count against the limit.
int64_t control_group_socket_bytes(const std::string& root = "/");

// The physical memory, in bytes. INT64_MAX: not known.
int64_t machine_memory(const std::string& root = "/");

// In bytes, for a user without privileges; empty if it is not known. A directory that does not exist yet is
// on the volume of its nearest ancestor.
std::optional<uint64_t> disk_left(const std::string& directory);

}  // namespace paddock
