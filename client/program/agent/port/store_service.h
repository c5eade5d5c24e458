// StoreService: answers the requests for keys and sessions, holds their blocking queries, and ends sessions
// and lock delays when they are due.
//
// The agent has no copy of the store. Queries with the same scope share a Mirror, which lives while they
// wait, and only a blocking query causes a watch. Every response is a snapshot, also at the end of a blocking
// query's wait. It is linearizable, except with `stale` while there is no quorum.
//
// Owner: the agent. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <variant>
#include <vector>

#include "client/program/agent/port/child_watches.h"
#include "client/program/agent/port/expirer.h"
#include "client/program/agent/port/own_sessions.h"
#include "client/program/agent/port/txn_reader.h"
#include "client/program/agent/requests.h"

namespace paddock::agent {

class StoreService {
 public:
  using Query = std::variant<ReadKeys, ReadSessions, DeleteTree>;

  // `connection` and `node` must outlive it.
  StoreService(Connection& connection, Layout layout, const NodeInfo& node,
               OwnSessions::HasFailed has_failed);

  void write(Command command, Respond respond);
  // Returns a function that withdraws the query, for when its client has gone; null if it is answered.
  std::function<void()> query(Query query, Respond respond);
  // `is_stopping`: all requests fail.
  void tick(bool is_stopping);

 private:
  struct Waiter {
    Query query;
    Respond respond;
    Blocking blocking = {};
    uint64_t confirmation = 0;
    Instant deadline = {};    // unless it is waiting
    Instant wait_until = {};  // of a blocking query
    bool is_waiting = false;  // for a change
    int scans = 0;            // of a deletion
  };
  struct View {
    std::shared_ptr<Mirror> mirror;
    bool is_watched = false;
    client::Subscription child_watch = {};
    std::map<uint64_t, Waiter> waiters = {};
    Instant keep_until = {};
    uint64_t index = 0;  // when its waiters were last served
  };
  using ViewId = std::pair<Scope, bool>;  // true: it may be stale
  struct Deletion;

  Scope scope_of(const Query& query) const;
  std::function<void()> enqueue(Waiter waiter);
  void watch(View& view);
  void serve(const ViewId& id);
  http::Response render(const Query& query, const Mirror& mirror) const;
  void verify_holds(const Subtree& subtree);
  void expire_waiters(View& view, bool fails_all, Instant now);
  void sweep_views(bool is_stopping, Instant now);
  void delete_tree(const DeleteTree& tree, const Respond& respond);
  void delete_in_batches(Waiter waiter, const Subtree& subtree);
  void continue_deletion(const std::shared_ptr<Deletion>& deletion);

  Connection& connection_;
  const Layout layout_;
  Writer writer_{connection_, layout_};
  TxnReader txn_reader_{connection_, layout_, writer_};
  ChildWatches child_watches_{connection_};
  Expirer expirer_;
  OwnSessions own_sessions_;
  std::map<ViewId, View> views_;
  Instant next_sweep_;
  Connection::Source swept_source_;
  std::set<std::pair<std::string, int64_t>> verified_holds_;  // the paths and mzxids of their keys
  Instant verified_since_;
  std::minstd_rand random_{std::random_device()()};
  uint64_t last_waiter_ = 0;
  size_t blocking_queries_ = 0;
};

}  // namespace paddock::agent
