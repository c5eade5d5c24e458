// The name and value of a node that are too large for the NodeHeap. Such a blob has its own block of
// malloc(), never moves, and can be shared with responses (znode/shared_bytes.h).
//
// Threads: that of the tree. The functions abort if there is no memory.
#pragma once

#include <cstddef>
#include <string_view>

#include "znode/shared_bytes.h"

namespace paddock::znode::large_blob {

char* allocate(size_t bytes);
// `bytes`: the size of the blob.
void release(char* blob, size_t bytes);
// Returns a blob of `new_bytes` that may be overwritten, and that begins with the first `kept_bytes` of the
// old one. It replaces the old blob.
char* renew(char* blob, size_t old_bytes, size_t new_bytes, size_t kept_bytes);
// `part` lies in the blob.
Bytes share(char* blob, std::string_view part, const OutdatedBytes& outdated);

}  // namespace paddock::znode::large_blob
