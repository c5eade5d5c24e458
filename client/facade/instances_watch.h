// InstancesWatch follows the passing instances of one service, with a watch on the base, on each spelling of
// the service's name, and on each instance. A TreeCache would report neither a denied read nor an outage.
// While the name has another spelling, it also reads the directories' ACLs (protocol/services/name_owner.h).
//
// Invariant: a listing is reported only when every instance in it has been read. So if an instance starts
// before its predecessor stops, the service does not appear empty while the new node is being read.
//
// Owner: a shared_ptr. Thread rule: the client's thread. The callbacks must not destroy the watch.
#pragma once

#include <paddock/paddock.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/recipes/watch.h"
#include "protocol/services/name_owner.h"

namespace paddock::facade {

class InstancesWatch : public std::enable_shared_from_this<InstancesWatch> {
 public:
  using Tell = std::function<void(std::vector<InstanceInfo>)>;

  // Either callback may repeat its previous value. `on_error` gets the errors of recipes::DataWatch, except
  // for connection_loss.
  InstancesWatch(client::ClientPtr zk, std::string path, Tell tell, recipes::OnWatchError on_error);

 private:
  using Names = std::vector<std::string>;

  struct Reading {
    bool is_known = false;
    ErrorCode err = ErrorCode::ok;
  };
  struct Instance : Reading {
    std::optional<InstanceInfo> passing;
    std::optional<recipes::DataWatch> watch;
  };
  struct Directory : Reading {
    // A listing waits here until the previous one is complete, so constant changes cannot starve the report.
    std::optional<Names> next_listing;
    std::map<std::string, Instance> instances;
    std::optional<recipes::ChildrenWatch> watch;
  };

  struct Ownership : Reading {
    services::NameOwner owner;
    Names directories;       // as service_directories() returns them
    bool has_first = false;  // whether the first of them exists
    std::optional<recipes::Background> reader;
  };

  recipes::OnWatchError error_handler(Reading& reading);
  void record(Reading& reading, ErrorCode err);
  void follow_directories(const Names& services);
  void follow_owner(const Names& directories, bool has_first);
  void follow_instances(const std::string& path, Directory& directory);
  bool is_complete() const;
  ErrorCode first_error() const;
  void update();
  void report() const;

  const client::ClientPtr zk_;
  const std::string path_;
  const Tell tell_;
  const recipes::OnWatchError on_error_;
  Reading base_;
  Ownership ownership_;
  std::map<std::string, Directory> directories_;
  std::optional<recipes::ChildrenWatch> base_watch_;
  bool is_update_posted_ = false;
  bool is_reading_new_instances_ = false;
};

}  // namespace paddock::facade
