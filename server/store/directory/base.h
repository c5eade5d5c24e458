// A base is a checkpoint together with the log that follows it. A snapshot from a leader becomes a new base
// beside the old one, and the file BASE names the current one.
//
// Invariants
// 1. BASE is replaced atomically, once all files of the new base are durable.
// 2. The files of other bases are obsolete, and the next start removes them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"

namespace paddock::store {

struct Base {
  uint64_t number = 0;
  bool has_checkpoint = true;  // false: the state is in the snapshot file, until the checkpoint is filled
  Zxid zxid;                   // of the snapshot from which it began
  friend bool operator==(const Base&, const Base&) = default;
};

// Base 0 if there is no BASE, as in earlier versions.
Result<Base> read_base(Env& env, const StoreDirectories& directories);
// Durable when it returns.
Status write_base(Env& env, const StoreDirectories& directories, const Base& base);

// Removes the files that `base` does not need, and appends their paths to `removed`, if that is given.
Status remove_other_bases(Env& env, const StoreDirectories& directories, const Base& base,
                          std::vector<std::string>* removed = nullptr);

}  // namespace paddock::store
