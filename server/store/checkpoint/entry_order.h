// The order in which the entries of a delta are written to its table.
//
// Threads: any.
#pragma once

#include <vector>

#include "znode/checkpoint/delta.h"

namespace paddock::store {

// The last entry of each key, in ascending order of keys. The pointers refer to `delta.entries`.
std::vector<const znode::Delta::Entry*> newest_entries_by_key(const znode::Delta& delta);

}  // namespace paddock::store
