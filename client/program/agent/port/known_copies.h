// KnownCopies: keeps the persistent copies of this agent's node and instances, which the catalog shows as
// failed when the agent has died (server/discovery/catalog_paths.h).
//
//   <base>-known/nodes/NODE                the copy of the node
//   <base>-known/nodes/NODE/web%2Fid       an entry: the node has the copy <base>-known/instances/web/id
//
// It works in passes. A pass compares what the agent has with the entries, and sends all its writes at once.
// A watch on the node's copy starts a new pass, which repairs the effects of a restore or of `force-leave`.
//
// Owner: the publisher. Thread: the client's executor, which must have stopped before it is destroyed.
//
// Invariants
// 1. A copy is written after its original and removed before it, so a running agent never appears failed.
// 2. An entry is created before its copy and removed after it, so the node's name leads to all its copies.
// 3. Only the agent that holds the node's ephemeral znode writes. Two agents with one name do not fight, and
//    one that returns removes whatever its predecessors have left.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/client.h"
#include "protocol/base/time.h"
#include "server/discovery/catalog_paths.h"

namespace paddock::agent {

// These two call `done` with ok if the znodes are gone. `zk` must outlive the call.
using OnRemoved = std::function<void(ErrorCode)>;
// Removes a copy of an instance or of a node, and raises the index of its queries.
void remove_copy(client::Client& zk, const std::string& path, OnRemoved done);
// Removes any child of a node's copy, and before that the copy that it stands for.
void remove_entry(client::Client& zk, const catalog::CatalogPaths& paths, const std::string& path,
                  const OnRemoved& done);

class KnownCopies {
 public:
  using Done = std::function<void()>;

  // `zk`: the client that owns the originals. It must outlive this object.
  KnownCopies(client::Client& zk, const std::string& base, const std::string& node_name);

  // The agent has this service, so a copy that exists is kept. `name`: "SERVICE/ID", as below the base.
  void reserve(const std::string& id, const std::string& name);
  // The original has been written. It is ignored unless `id` is reserved, or kNodeId.
  void put(const std::string& id, std::string data);
  // Call it before the original is removed. `has_original`: it is known to exist.
  void forget(const std::string& id, bool has_original);
  // Whether this agent holds the node's ephemeral znode. Starts a pass if one is needed.
  void update(bool holds_node);

  // Calls `done` when the copies are up to date, when they cannot be written now, or at the deadline.
  void when_settled(Instant deadline, Done done);
  // Removes all copies for good, and calls `done` by the deadline. Prints a notice if they remain.
  void leave(Instant deadline, Done done);

 private:
  enum class State : uint8_t { unknown, missing, outdated, current };
  struct Copy {
    std::string name;
    std::string data = {};  // empty: it is only reserved
    State state = State::unknown;
  };

  // Counts a request of this pass. The last response starts the next pass.
  template <class Handler>
  auto counted(Handler handler);
  void advance();
  void settle();
  void list();
  void write_all();
  void write_node();
  void write(const std::string& id, Copy& copy);
  void set_state(const std::string& id, State state);
  void remove_all();
  void remove_entries(const std::set<std::string>& entries);
  void create_parent(const std::string& path);
  void take_result(ErrorCode err);

  client::Client& zk_;
  const catalog::CatalogPaths paths_;
  const std::string node_name_;
  const std::string node_path_;
  const client::Subscription events_;
  std::string node_data_;
  std::map<std::string, Copy> copies_;  // by the id of the service
  bool holds_node_ = false;
  SessionId session_;  // in which the states were found

  bool is_listed_ = false;  // the next two are up to date
  std::optional<std::string> stored_node_;
  std::set<std::string> entries_;

  bool has_work_ = false;
  size_t outstanding_ = 0;
  bool has_parents_ = false;
  ErrorCode parent_error_ = ErrorCode::ok;  // of this pass
  ErrorCode reported_error_ = ErrorCode::ok;
  Instant retry_at_;

  std::vector<std::pair<Instant, Done>> waiters_;
  bool is_leaving_ = false;
};

}  // namespace paddock::agent
