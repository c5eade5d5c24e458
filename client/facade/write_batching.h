// These calls let the Python package send the writes of different locks as one transaction. A scope from
// LockScope::combined_with() cannot do that, because the end of any of its locks ends the wait of all.
//
// This interface is private. It is exported, but not installed, and changes together with
// client/python/native. Threads: any. Each function but lock_nodes() blocks.
#pragma once

#include <paddock/paddock.h>

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#pragma GCC visibility push(default)

namespace paddock {
inline namespace v2 {
namespace write_batching {

// The nodes that a write through `scope` checks.
std::vector<std::string> lock_nodes(const LockScope& scope);

struct Commit {
  Expected<> result;             // its message begins with "multi /"
  std::optional<size_t> failed;  // the index of the operation that has failed, if one is to blame
};
// Connection::multi(), which also names the failed operation.
Commit commit(const Connection& zk, const std::vector<WriteOp>& operations, const Timeout& timeout);

// Those of `paths` that do not exist, from pipelined reads that may be stale. Empty after an error.
std::set<std::string> missing_nodes(const Connection& zk, const std::set<std::string>& paths,
                                    const Timeout& timeout);

// Those of `paths` whose parents exist and let this client create them. The pipelined requests change
// nothing. A path is omitted after an error.
std::set<std::string> permitted_creates(const Connection& zk, const std::vector<std::string>& paths,
                                        const Timeout& timeout);

// Sends a read of at least `bytes`, because a server does not publish its jute.maxbuffer. One whose limit is
// lower closes the connection. That is logged, and the result is Errc::bad_arguments.
Expected<> try_request_size(const Connection& zk, size_t bytes, const Timeout& timeout);

}  // namespace write_batching
}  // namespace v2
}  // namespace paddock

#pragma GCC visibility pop
