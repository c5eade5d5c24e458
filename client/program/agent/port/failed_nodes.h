// FailedNodes: removes the copies that a dead agent has left (known_copies.h), on `force-leave`, on
// `catalog/deregister` or after 72 hours. A removal needs no proof that the agent is dead: one that runs
// writes its copies again, and they are hidden behind its originals meanwhile. So a host that has just died
// can be removed before its session expires.
//
//   <base>-known/sweep               its mtime is the time of the last sweep
//   <base>-known/nodes/NODE/failed   when a sweep first found the node dead; its return removes this
//
// About every ten minutes, the first agent that changes `sweep` looks at all nodes. Both times come from the
// leader's clock, so an agent with a wrong clock removes nothing early.
//
// Owner: the agent. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <functional>
#include <string>

#include "client/program/agent/port/connection.h"
#include "client/program/agent/port/known_copies.h"
#include "client/program/agent/requests.h"

namespace paddock::agent {

class FailedNodes {
 public:
  // `connection` must outlive it.
  FailedNodes(Connection& connection, const std::string& base) : connection_(connection), paths_(base) {}

  void force_leave(const std::string& node, const Respond& respond);
  // Calls `on_unknown` instead of `respond` if no agent has this node, and no copy was there to remove.
  void deregister(const Deregister& removal, const Respond& respond, const std::function<void()>& on_unknown);
  void tick();

 private:
  // `done` gets no_node if the node has no copy. `attempts`: how many more may follow this one.
  // With a `service_id`, the node and its other services stay, and no_node refers to that service.
  void remove(const std::string& path, const std::string& service_id, int attempts, const OnRemoved& done);
  void sweep(int64_t now_ms);
  void examine(const std::string& node, int64_t now_ms);

  Connection& connection_;
  client::Client& zk_ = connection_.client();
  const catalog::CatalogPaths paths_;
  Instant next_look_;
};

}  // namespace paddock::agent
