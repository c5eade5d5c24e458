// IncompleteMark: a file that an exported directory has from its first change until after its last. It keeps
// a load from taking half an export for the whole tree.
//
// Invariants
// 1. A new directory appears with its mark, because an empty one is a valid tree.
// 2. The mark is on disk before the first change, and the changes are on disk before it is removed.
// 3. One export at a time holds it.
//
// Owner: one thread. Failure: the mark stays unless clear() succeeds.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::client::shell {

class IncompleteMark {
 public:
  static constexpr std::string_view kName = ".paddock-incomplete";

  explicit IncompleteMark(const std::filesystem::path& directory);
  ~IncompleteMark();
  IncompleteMark(const IncompleteMark&) = delete;
  IncompleteMark& operator=(const IncompleteMark&) = delete;

  // Fails if `directory` has a mark. The fault says how to load it anyway.
  static Status check(const std::filesystem::path& directory);
  // The same for the directories above it, whose export it may be a part of.
  static Status check_above(const std::filesystem::path& directory);

  // Creates the directory if it is missing, and takes over the mark of an earlier export. May be repeated.
  Status set(mode_t directory_mode);
  bool is_set() const { return file_ >= 0; }
  // Does nothing without set().
  Status clear();

 private:
  Status create_in(const std::filesystem::path& directory);
  Status create_with_directory(mode_t mode);
  Fault system_fault() const;

  const std::filesystem::path directory_;
  int file_ = -1;  // locked
};

}  // namespace paddock::client::shell
