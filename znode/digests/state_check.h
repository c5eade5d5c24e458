// StateCheck: one pass over a state in memory that recomputes its checksums, in slices. It covers the path,
// data, stat and ACL of every node, including /zookeeper, and the sessions.
//
// Each node keeps its own share of the digest, so transactions may be applied between two steps, and any
// number of checks may run at once. The check holds only a position. If a snapshot replaces the state, the
// check continues in the new one, whose checksums were computed as it was loaded.
//
// Owner: the caller. Threads: the thread of the state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace paddock::znode {

class State;

class StateCheck {
 public:
  enum class Result : uint8_t { running, intact, corrupt };

  // Checks about `bytes` more, and at least one node. A finding also sets State::corruption().
  Result step(const State& state, size_t bytes);
  // Empty unless the result was `corrupt`.
  const std::string& finding() const { return finding_; }
  size_t checked_bytes() const { return checked_bytes_; }

 private:
  uint32_t next_node_ = 0;
  size_t checked_bytes_ = 0;
  std::string finding_;
};

}  // namespace paddock::znode
