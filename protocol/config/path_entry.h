// Resolves a path to an open directory and a name in it, under the rules of owned_files.h. Only that file and
// held_directories.h use it.
//
// Threads: any; an Entry belongs to one. Failure: errno.
#pragma once

#include <fcntl.h>
#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace paddock::owned_files {

struct Owner {
  uid_t user = 0;
  gid_t group = 0;
};

// Whether keep_owner() has named a directory of another user.
bool keeps_owners();
// For error_text(), if this thread's next call fails with ELOOP.
void note_refused_link(std::string name);
// Keeps errno, and ignores -1.
void close_quietly(int descriptor);

struct OpenDirectory {
  OpenDirectory(int open_descriptor, std::optional<Owner> owner_of_new_files)
      : descriptor(open_descriptor), owner(owner_of_new_files) {}
  ~OpenDirectory() { close_quietly(descriptor); }
  OpenDirectory(const OpenDirectory&) = delete;
  OpenDirectory& operator=(const OpenDirectory&) = delete;

  const int descriptor;
  const std::optional<Owner> owner;
};

// Where the resolution of a path begins.
struct PathStart {
  std::shared_ptr<const OpenDirectory> base;  // null: the working directory
  std::string path;                           // relative, if there is a base
  int error = 0;                              // the errno of a base that could not be opened
};

enum class Walk : uint8_t {
  by_kernel,     // name() is the whole path, and neither links nor owners are examined
  by_component,  // name() is the last component
};

class Entry {
 public:
  Entry(PathStart start, Walk walk);
  ~Entry() { move_to(-1); }
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;

  // False: errno says why.
  bool is_found() const { return directory_ != -1; }
  int directory() const { return directory_; }
  const char* name() const { return name_.c_str(); }
  std::optional<Owner> owner() const { return levels_.empty() ? std::nullopt : levels_.back(); }

  void give_away(int descriptor) const;

 private:
  void move_to(int directory);
  void enter(const std::string& name);
  int open_named_target(const std::string& name, uid_t user) const;

  const std::shared_ptr<const OpenDirectory> base_;
  int directory_ = AT_FDCWD;
  std::string name_;
  std::vector<std::optional<Owner>> levels_;  // of the directories on the way
};

// Null after a failure.
std::shared_ptr<const OpenDirectory> open_directory(PathStart start);

}  // namespace paddock::owned_files
