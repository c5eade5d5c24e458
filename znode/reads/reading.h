// Reading: one read request being answered. Each function below answers one kind of request as read.h says.
#pragma once

#include "protocol/client/records.h"
#include "znode/acls/gate.h"
#include "znode/read.h"

namespace paddock::znode {

struct Reading {
  const State& state;
  Watches& watches;
  const ReadRequest& request;
  const Identities& who;
  jute::Writer& body;

  bool passes_gate(std::string_view path) const { return znode::passes_gate(state, path, Access::read, who); }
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
