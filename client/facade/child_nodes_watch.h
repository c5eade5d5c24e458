// ChildNodesWatch follows the children of one node and their data, with a watch on the node and one on each
// child. A TreeCache would report neither a denied read nor an outage, and on Apache ZooKeeper before 3.9 its
// recursive watch conflicts with the connection's other watches.
//
// Invariant: a listing is reported only when every child in it has been read, also after a lost session.
//
// Owner: a shared_ptr. Thread rule: the client's thread. The callbacks must not destroy the watch.
#pragma once

#include <paddock/paddock.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/recipes/watch.h"

namespace paddock::facade {

// One state of the children, sorted by name. States share their entries, so the client's thread, which also
// sends the heartbeats, copies no data when one child changes. Any thread may read it.
struct ChildNodes {
  using Entry = std::shared_ptr<const std::pair<const std::string, Node>>;
  std::vector<Entry> entries;

  std::map<std::string, Node> by_name() const;
  bool operator==(const ChildNodes& other) const;
};

class ChildNodesWatch : public std::enable_shared_from_this<ChildNodesWatch> {
 public:
  using Tell = std::function<void(ChildNodes)>;
  // `path` is that of the directory, or of the child that could not be read.
  using OnError = std::function<void(ErrorCode err, const std::string& path)>;

  // Either callback may repeat its previous value. `on_error` gets no_node for a missing directory, and the
  // errors of recipes::DataWatch except for connection_loss.
  ChildNodesWatch(client::ClientPtr zk, std::string path, Tell tell, OnError on_error);

 private:
  using Names = std::vector<std::string>;

  struct Reading {
    ErrorCode err = ErrorCode::ok;
  };
  struct Child : Reading {
    ChildNodes::Entry entry;  // null if the child has been deleted since the listing
    std::optional<recipes::DataWatch> watch;
  };

  recipes::OnWatchError error_handler(Reading& reading);
  void record(Reading& reading, ErrorCode err);
  void follow_listing(const Names& names);
  void update();
  void report() const;

  const client::ClientPtr zk_;
  const std::string path_;
  const Tell tell_;
  const OnError on_error_;
  Reading directory_;
  std::map<std::string, Child> children_;
  std::set<const Reading*> unread_;
  // A listing waits here until the previous one is complete, so constant changes cannot starve the report.
  std::optional<Names> next_listing_;
  std::optional<recipes::ChildrenWatch> directory_watch_;
  bool is_update_posted_ = false;
  bool is_reading_new_children_ = false;
};

}  // namespace paddock::facade
