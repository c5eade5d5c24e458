// The process and the machine it runs on: limits, memory, and what envi and mntr tell of them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace paddock {

// Standard input is one, and not closed yet.
bool at_terminal();
// As many file descriptors as the system allows, memory pools that suit few threads, no death by SIGPIPE, and
// an end at once by SIGTERM and SIGINT, until somebody handles them otherwise.
void prepare_process();
// Wraps the current handlers of SIGTERM and SIGINT, so that last_stop_signal() also knows of a signal that an
// event loop has queued and never delivered. Requires: both signals have the same handler function.
void record_stop_signals();
// 0 if there was none.
int last_stop_signal();
// A start is about to fill so many bytes. In large pages that takes a tenth less time.
void expect_memory(int64_t bytes);
// Gives memory that recovery has used up and freed back to the system.
void trim_memory();

int64_t open_file_descriptors();
int64_t max_file_descriptors();
int64_t resident_bytes();
// The resident memory that counts against a limit: without the pages of files, such as the program and its
// libraries, which the kernel can drop.
int64_t anonymous_bytes();
int64_t virtual_bytes();
// The space of a directory's file system. Both are -1 if unknown, otherwise free_bytes <= bytes <= 2^60.
struct DiskSpace {
  int64_t free_bytes = -1;  // that this process may use
  int64_t bytes = -1;
  std::optional<uint64_t> known_free_bytes() const {
    return bytes > 0 ? std::optional(static_cast<uint64_t>(free_bytes)) : std::nullopt;
  }
};
DiskSpace disk_space(const std::string& directory);
// From the fields of statvfs. FUSE and network file systems report placeholders such as 0 and 2^64 - 1, so a
// size that no usable volume has counts as unknown.
DiskSpace disk_space_of(uint64_t block_bytes, uint64_t blocks, uint64_t free_blocks);
double processor_seconds();  // of all threads, since the start
double start_seconds();      // since 1970-01-01 UTC

// Who runs this process: a name, or else a number.
std::string user_name();
bool user_is_root();

// The lines of envi behind zookeeper.version, in ZooKeeper's order.
std::vector<std::pair<std::string, std::string>> environment();

}  // namespace paddock
