// SlownessChecker: the rules "slow is not dead" and "writers wait for a quorum", for a run in which links or
// disks are slow and nothing fails.
//
// Z16: a server that keeps up with the quorum does not leave its role.
// Z17: the uncommitted transactions and the forwarded requests stay within the write window.
// C19: a client of such a server keeps its connection, however long its writes wait.
// C20: such a client is served promptly if only a minority is slow.
#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/base/ids.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

class SlownessChecker {
 public:
  static constexpr int64_t kPromptMs = 1000;

  // `slack_bytes`: by how much a window may be exceeded, which is one value and the small requests.
  SlownessChecker(size_t window_bytes, size_t slack_bytes, bool is_quorum_fast)
      : window_bytes_(window_bytes), slack_bytes_(slack_bytes), is_quorum_fast_(is_quorum_fast) {}

  static void keeps_up(ServerId server, bool serves) {
    require(serves, "Z16", "s{} has stopped serving, although nothing has failed", server.value);
  }
  void proposes(ServerId leader, size_t uncommitted_bytes) const {
    require(uncommitted_bytes <= 2 * window_bytes_ + slack_bytes_, "Z17",
            "s{} has {} uncommitted bytes, and its window is {}", leader.value, uncommitted_bytes,
            2 * window_bytes_);
  }
  void forwards(ServerId learner, size_t queued_bytes) const {
    require(queued_bytes <= window_bytes_ + slack_bytes_, "Z17",
            "s{} has queued {} bytes for its leader, and its window is {}", learner.value, queued_bytes,
            window_bytes_);
  }
  // A client that always has a request to send, of a server that keeps up.
  void client_waits(ServerId server, bool is_connected, int64_t unanswered_ms) const {
    require(is_connected, "C19", "a client of s{} has lost its connection", server.value);
    require(!is_quorum_fast_ || unanswered_ms <= kPromptMs, "C20",
            "a client of s{} has waited for {} ms, although a quorum is fast", server.value, unanswered_ms);
  }

 private:
  const size_t window_bytes_;
  const size_t slack_bytes_;
  const bool is_quorum_fast_;
};

}  // namespace paddock::sim
