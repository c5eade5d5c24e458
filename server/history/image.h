// Reads the Image of a node from the live tree.
#pragma once

#include "server/history/record.h"
#include "znode/state.h"

namespace paddock::history {

// Views into the state, valid until the node changes.
inline Image image_of(const znode::State& state, znode::NodeIndex node) {
  const znode::NodeContent content = state.tree().content(node);
  return {content.data, content.stat,
          content.child_count - (state.hidden_child(node) != znode::kNoNode ? 1 : 0),
          content.acl == znode::kOpenAcl ? std::string_view() : state.acls().encoded(content.acl)};
}

}  // namespace paddock::history
