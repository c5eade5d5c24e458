// Reading: one read request being answered. Each function below answers one kind of request as read.h says.
#pragma once

#include "protocol/client/records.h"
#include "znode/acls/acl_decisions.h"
#include "znode/acls/gate.h"
#include "znode/read.h"

namespace paddock::znode {

struct Reading {
  const State& state;
  Watches& watches;
  const ReadRequest& request;
  const Identities& who;
  jute::Writer& body;
  mutable AclDecisions decisions = {};

  // Whether the node's ACL grants the requester one of `perms`.
  bool allows(NodeIndex node, int32_t perms) const {
    return decisions.allows(state.acls(), state.tree().acl(node), perms, who, state.options());
  }
  bool passes_gate(std::string_view path) const {
    const auto gate_allows = [this](std::string_view gate, int32_t perms) -> std::optional<bool> {
      const NodeIndex node = state.tree().find(gate);
      if (node == kNoNode) return std::nullopt;
      return allows(node, perms);
    };
    return znode::passes_gate(path, Access::read, who, state.options(), gate_allows);
  }
  // The node of a path if the requester has one of `perms` on it. A null path is what ZooKeeper throws at.
  ErrorCode find(const jute::Text& path, int32_t perms, NodeIndex& node) const;
  // Appends the node's data with its length, by reference if it is large.
  void write_data(NodeIndex node);
  // The size of the output, including its shared parts.
  size_t output_bytes() const { return body.out().size() + (request.shared ? request.shared->bytes : 0); }
  // Cuts the writer's buffer to `size`, and drops the shared parts after that.
  void truncate(size_t size);
};

// getData and getChildren, also as parts of a multiRead. They append nothing unless they return ok.
ErrorCode read_data(Reading& reading, const client::PathWatchRequest& request);
ErrorCode read_children(Reading& reading, const client::PathWatchRequest& request);
ErrorCode read_multi(Reading& reading);
// False, with nothing appended: the multiRead is not a subtree read, or its result is too large.
bool read_subtrees(Reading& reading);

ErrorCode check_watches(Reading& reading);
ErrorCode remove_watches(Reading& reading);
ErrorCode add_watch(Reading& reading);
// setWatches and setWatches2: what was missed goes to `sink`, what was not is watched.
ErrorCode set_watches(Reading& reading, WatchSink& sink);

}  // namespace paddock::znode
