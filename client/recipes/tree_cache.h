// TreeCache: a copy of a subtree, kept up to date by one persistent recursive watch (servers from 3.6 on). Of
// depth 0 it is what Curator calls a NodeCache, of depth 1 a PathChildrenCache.
// After a lost connection or session everything is read again, and what has changed meanwhile is told as if
// it had just happened; what lasted only between two looks is not. Reads are pipelined (pipelined_reads.h).
//
// A server sends no events while the client may not read a node. The cache therefore also compares the stats
// of its nodes with the server's, normally 128 of them every 5 s.
//
// Invariant: a node is another one if its czxid or ctime differs, and has changed if its mzxid or mtime
// differs. A node that is created again starts at version 0, and a wiped server repeats its zxids.
//
// Apache's servers before 3.9 know one kind of watch for each node and session (ZOOKEEPER-4466): there a
// DataWatch of `path` itself, or whatever else of this client watches that very node, takes the place of
// ours, and the cache hears of nothing below any more. Give it a client of its own.
//
// Thread rule: the client's executor; the callback may not destroy the cache.
#pragma once

#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/recipes/background.h"
#include "client/recipes/bell.h"

namespace paddock::recipes {

class TreeCache {
 public:
  enum class Change { created, changed, deleted };
  // How a node is reported that was deleted and created again between two reads.
  enum class Replacement { deleted_and_created, changed };
  // `node`: what it is now; what it was last when deleted.
  using Tell = std::function<void(Change change, const std::string& path, const client::NodeData& node)>;
  using Nodes = std::map<std::string, client::NodeData>;

  static constexpr size_t kAnyDepth = std::numeric_limits<size_t>::max();

  // `complete`: called once, when everything has been read. `depth`: so far below `path`, 0 for the node
  // alone.
  TreeCache(client::ClientPtr zk, std::string path, Tell tell = nullptr,
            std::function<void()> complete = nullptr, size_t depth = kAnyDepth,
            Replacement replacement = Replacement::deleted_and_created);

  // By path, the root of the subtree among them.
  const Nodes& nodes() const {
    background_.thread().require("TreeCache::nodes");
    return state_->nodes;
  }
  // True: everything has been read at least once.
  bool is_complete() const {
    background_.thread().require("TreeCache::is_complete");
    return state_->complete;
  }
  // Why the cache may be out of date, with the errors of DataWatch (watch.h). It retries every second, except
  // after bad_arguments and session_expired.
  ErrorCode error() const {
    background_.thread().require("TreeCache::error");
    return state_->err;
  }
  // Waits until is_complete(). bad_arguments: the path is invalid. session_expired: the client has ended.
  client::Async<client::Outcome<client::Nothing>> until_ready(client::Limits limits = {});

 private:
  struct State;
  struct Audit;
  struct Place {
    std::string path;
    size_t depth;
    bool holds(std::string_view node) const;
  };
  static client::Async<client::Outcome<Nodes>> scan(client::ClientPtr zk, Place place, client::Limits limits);
  static client::Async<ErrorCode> look_at_all(client::ClientPtr zk, Place place, std::shared_ptr<State> state,
                                              client::Limits limits);
  static client::Async<ErrorCode> look_at(client::ClientPtr zk, std::vector<std::string> paths,
                                          std::shared_ptr<State> state, client::Limits limits);
  static client::Async<void> keep(client::ClientPtr zk, Place place, std::shared_ptr<State> state,
                                  std::stop_token stop);
  struct State {
    State(const boost::asio::any_io_executor& executor, Tell on_change, std::function<void()> on_complete)
        : settled(executor), tell(std::move(on_change)), tell_complete(std::move(on_complete)) {}
    Bell settled;
    Replacement replacement = Replacement::deleted_and_created;
    bool over = false;
    Nodes nodes;
    bool complete = false;
    ErrorCode err = ErrorCode::ok;
    Tell tell;
    std::function<void()> tell_complete;
    void put(const std::string& path, const client::NodeData& node);
    void put_all(const Nodes& found);
    void erase(const std::string& path);
  };

  const std::shared_ptr<State> state_;
  Background background_;
};

}  // namespace paddock::recipes
