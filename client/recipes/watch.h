// DataWatch and ChildrenWatch: told of a node's content now, and again whenever it has become another, across
// lost connections and sessions. What lasted only between two looks is not told.
//
//   DataWatch watch(zk, "/config", [](const std::optional<NodeData>& node) { ... });   // until `watch` goes
//
// Errors: a watch retries every second until it can read the node. The optional `on_error` is called once for
// each new error, and the callback is then called again after the recovery, even if nothing has changed.
//   no_auth and others  the server rejects the read
//   connection_loss     no server has answered for a session timeout, or the session has expired
//   session_expired     final: the client has ended
//   bad_arguments       final: the path is invalid
//
// A server sends no events while the client may not read a node. A watch therefore also compares the node's
// stat with its copy, normally every 5 s.
//
// Thread rule: the client's executor; a callback may destroy the watch.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/recipes/background.h"

namespace paddock::recipes {

using OnWatchError = std::function<void(ErrorCode)>;

class DataWatch {
 public:
  // Nothing: there is no such node.
  using Tell = std::function<void(const std::optional<client::NodeData>&)>;
  DataWatch(client::ClientPtr zk, std::string path, Tell tell, OnWatchError on_error = nullptr);

 private:
  Background background_;
};

class ChildrenWatch {
 public:
  // Sorted names; nothing: there is no such node.
  using Tell = std::function<void(const std::optional<std::vector<std::string>>&)>;
  ChildrenWatch(client::ClientPtr zk, std::string path, Tell tell, OnWatchError on_error = nullptr);

 private:
  Background background_;
};

}  // namespace paddock::recipes
