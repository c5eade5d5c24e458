// Endpoint: a Place opened: its source, its sink, and the connection that they need.
#pragma once

#include <memory>
#include <optional>

#include "client/shell/shell.h"
#include "client/shell/trees/json_tree_parser.h"
#include "client/shell/trees/place.h"
#include "client/shell/trees/same_tree.h"
#include "client/shell/trees/sequence_counter.h"
#include "client/shell/trees/tree_node.h"

namespace paddock::client::shell {

struct SinkOptions {
  bool overwrite = false;
  bool delete_rest = false;
  bool acl = false;
};

// Checks the arguments that are plain paths with Shell::check_path().
ExitCode check_places(Shell& shell, const Arguments& arguments, PathUse use);

class Endpoint {
 public:
  Endpoint(Shell& shell, Place place) : shell_(shell), place_(std::move(place)) {}

  // Connects, where that is needed; complains if it cannot.
  ExitCode open();
  // Requires: open() was well; it is a node.
  Seat seat();
  // Makes source() derive sequence counters by this server's rule. Requires the same as seat().
  ExitCode probe_counters();
  // Requires: open() was well.
  std::unique_ptr<TreeSource> source(bool recursive, bool acl, JsonTreeRules rules = {});
  std::unique_ptr<TreeSink> sink(const SinkOptions& options);

 private:
  Connection& connection() { return elsewhere_ ? *elsewhere_ : shell_.zk(); }

  Shell& shell_;
  const Place place_;
  CounterRule counters_ = CounterRule::zookeeper;
  std::optional<Connection> elsewhere_;
};

}  // namespace paddock::client::shell
