#include "znode/checkpoint/delta_cut.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"
#include "znode/checkpoint/delta_codec.h"

namespace paddock::znode {

void DeltaCut::begin(ChangeLog& log, const SessionTable& sessions, Zxid applied,
                     const StateChecksum& checksum, size_t state_bytes) {
  PADDOCK_CHECK(!open_, "a delta is cut at 0x{:x}, and the one at 0x{:x} is not finished", applied.value,
                delta_.applied.value);
  open_ = true;
  log.take(changes_);
  delta_ = std::exchange(changes_.removed, {});
  delta_.applied = applied;
  delta_.checksum = checksum;
  delta_.state_bytes = state_bytes;
  delta_.entries.reserve(delta_.entries.size() + changes_.sessions.size() + changes_.nodes.max_size());
  for (const int64_t id : changes_.sessions) {
    const auto found = sessions.timeouts_ms().find(id);
    if (found == sessions.timeouts_ms().end()) {
      delta_.add(session_key(id), std::nullopt);
    } else {
      delta_.add(session_key(id), encode_session(found->second));
    }
  }
  changes_.sessions.clear();
}

bool DeltaCut::proceed(const NodeStore& nodes, size_t entries) {
  PADDOCK_CHECK(open_, "no delta has been cut");
  // A hundred of the largest nodes would hold the caller up for a tenth of a second.
  constexpr size_t kMinStepBytes = 1 << 20;
  constexpr size_t kUsualEntryBytes = 4096;
  const size_t step_bytes = std::max(kMinStepBytes, std::min(entries, SIZE_MAX / kUsualEntryBytes) * kUsualEntryBytes);
  for (const size_t before = delta_.bytes; entries > 0 && delta_.bytes - before < step_bytes; --entries) {
    const NodeIndex node = changes_.nodes.pop();
    if (node == kNoNode) return true;
    add(nodes, node, nodes.tree().path(node));
  }
  return changes_.nodes.max_size() == 0;
}

Delta DeltaCut::finish() {
  PADDOCK_CHECK(open_ && changes_.nodes.max_size() == 0, "the delta at 0x{:x} is not whole",
                delta_.applied.value);
  open_ = false;
  return std::exchange(delta_, {});
}

void DeltaCut::save(const NodeStore& nodes, NodeIndex node, std::string_view path) {
  changes_.nodes.erase(node);
  add(nodes, node, path);
}

// The check follows the copy, so that no change of the node can fall between them unnoticed.
void DeltaCut::add(const NodeStore& nodes, NodeIndex node, std::string_view path) {
  delta_.add(node_key(path), encode_node(nodes, node));
  nodes.verify(node, path);
}

}  // namespace paddock::znode
