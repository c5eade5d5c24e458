// File system calls with which root can write into another user's data or backup directory.
//
// A command first names its directories with keep_owner(). At and below those:
// 1. A new file or directory gets the owner and group of the named directory, before it has any content.
// 2. No symbolic link is followed, and the call fails with ELOOP. The exceptions are a link to another named
//    directory of the same user, and one of trust_link(). Paths are resolved through descriptors, so a
//    concurrent rename cannot redirect a write.
// Everywhere else, and for every other user, each function is the system call of its name.
//
// A server reaches its directories only through these functions, because they honor held_directories.h.
//
// Threads: any. The named directories are state of the process, which a mutex guards.
// Failure: -1 and errno. A file system that refuses a change of owner is not a failure.
#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <cstdio>
#include <string>

namespace paddock::owned_files {

// `directory` itself may be a link. If it is missing, its nearest ancestor takes its place, unless everybody
// may write there.
void keep_owner(const std::string& directory);
// For a directory that the operator has configured. If it is a link that root owns, rule 2 follows it.
void trust_link(const std::string& directory);

int open(const std::string& path, int flags, mode_t mode = 0);
int mkdir(const std::string& path, mode_t mode);
int rename(const std::string& from, const std::string& to);
int link(const std::string& from, const std::string& to);
int symlink(const std::string& target, const std::string& path);
int remove(const std::string& path);

// As open() with O_RDONLY and O_CLOEXEC, and as fstatat(). They change nothing, so rule 2 does not apply.
int open_to_read(const std::string& path, int flags);
int examine(const std::string& path, struct stat& about, int flags = 0);

// As `mkdir -p`.
int make_directories(const std::string& path);
// As fopen() with "w". Null after a failure.
std::FILE* create_stream(const std::string& path, mode_t mode);
// As `rm -rf` and `chown -R`. They continue after errors, and follow no link at or below `path`.
int remove_tree(const std::string& path);
void chown_tree(const std::string& path, uid_t user, gid_t group);

// strerror(), with the link and the way out if this thread's error comes from rule 2.
std::string error_text(int error_number);

}  // namespace paddock::owned_files
