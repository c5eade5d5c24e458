// Watches: the watches of this server's connections (docs/protocol/client.md section 11), and the delivery of
// their events. They are not replicated, and end with their connection.
//
// There are two tables, data and child. A watch is (connection, exact path, table, mode). Duplicates
// coalesce, and the three modes coexist on one key, as in ZooKeeper 3.9. Only the data table has recursive
// watches.
//
// A turn of the event loop delivers about one slice of events. Further changes wait in a backlog, and the
// tables then lag behind the tree. work() delivers its next slice, and catch_up() all of its events for one
// connection. The watches of a closed connection are freed in slices too.
//
// Owner: the ZooKeeper service. Threads: the loop thread.
//
// Invariants
// 1. A connection gets the same events in the same order as it would without the backlog, until it is
//    dropped. This requires catch_up() before each response, and before add(), contains() and remove().
// 2. The backlog holds at most 128 slices of events, and 8 MB. Beyond that, each new change delivers older
// ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/client/records.h"

namespace paddock::znode {

enum class WatchTable { data, child };
enum class WatchMode { standard, persistent, recursive };

// Receives each connection's events in the order in which they must reach the wire. It must not call Watches.
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  // `readable_by`: deliver only to a connection that this list grants READ; null: unconditionally.
  // `zxid`: what the notification's header carries (-1 for setWatches).
  virtual void deliver(ConnectionId to, client::EventType event, std::string_view path, int64_t zxid,
                       const jute::Vector<client::Acl>* readable_by) = 0;
  // Called once for each change that has watchers, in whatever order its events are delivered.
  virtual void count_change(client::EventType /*event*/) {}
};

class Watches {
 public:
  // The work of one turn.
  struct Slices {
    size_t events = 0;
    size_t freed_watches = 0;
  };

  Watches();
  explicit Watches(Slices slices);
  ~Watches();
  Watches(const Watches&) = delete;
  Watches& operator=(const Watches&) = delete;

  // Requires: mode != recursive or table == data.
  void add(WatchTable table, WatchMode mode, std::string_view path, ConnectionId connection);
  // checkWatches and removeWatches (11.5). False: NOWATCHER.
  bool contains(client::WatcherType type, std::string_view path, ConnectionId connection) const;
  bool remove(client::WatcherType type, std::string_view path, ConnectionId connection);
  // Takes constant time. The connection gets no further event, and its watches no longer count.
  void drop_connection(ConnectionId connection);

  // Delivers the event once to each connection that watches for it, now or from the backlog, and ends the
  // standard watches among them. `sink` must stay valid while there is work.
  void notify(client::EventType event, std::string_view path, Zxid zxid,
              const jute::Vector<client::Acl>& readable_by, WatchSink& sink);
  // Delivers the connection's events from the backlog. It may deliver those of other connections too.
  void catch_up(ConnectionId connection);
  // Delivers the whole backlog.
  void flush();

  // Call it at the end of each turn. Before its first call, all events are delivered at once.
  void work();
  bool has_work() const;

  // For monitoring, data table only: visits each path with each connection that watches it, for `paths`
  // positions from `first` on. Positions change with the table. Returns how many follow.
  size_t for_each_data(size_t first, size_t paths,
                       const std::function<void(std::string_view path, ConnectionId)>& visit) const;
  struct Counts {
    size_t connections = 0;
    size_t paths = 0;  // includes those of dropped connections until work() has freed them
    size_t watches = 0;
  };
  Counts data_counts() const;
  size_t count() const;  // both tables, as the watch_count metric
  size_t count_of(ConnectionId connection) const;
  // About the memory of all watches, including those that work() has yet to free.
  size_t bytes() const;
  // The size of the paths that the connection watches, whether or not others watch them too.
  size_t path_bytes_of(ConnectionId connection) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::znode
