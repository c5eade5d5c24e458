// World: three real replicas in memory, with their change histories and a stand-in for the admin service.
// Two worlds that get the same number of transactions have the same clock, zxids and session ids.
//
// CN=admin is a super user and CN=reader a reader. The ACL of "/" is as `paddock init` sets it.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "../server_replica/ensemble.h"
#include "requests.h"
#include "server/history/segment_set.h"
#include "server/history/timeline.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::isolation {

using replica::testing::Client;
using replica::testing::Heard;
using replica::testing::Member;
using replica::testing::Reply;

struct WorldOptions {
  bool isolation = true;
  bool eager_acl_check = false;
  int64_t max_watches = 0;  // of a connection
  int64_t max_all_watches = 0;
};

replica::TestOptions replica_options(const WorldOptions& options);
znode::Options tree_options(const WorldOptions& options);

class World {
 public:
  explicit World(const WorldOptions& options = {});

  replica::testing::Ensemble& ensemble() { return ensemble_; }
  // With a session, from another machine.
  Client connect(Member& server, const std::string& subject);
  // Until all requests have their responses.
  void run();
  int64_t zxid() { return ensemble_.leader().replica().state().last_applied().value; }

  // As the super user. Each is one transaction, and the last three must succeed.
  void execute(const Request& request);
  void create(const std::string& path, const znode::AclView& acl = acl_for_everybody(),
              const std::string& data = "");
  void set_acl(const std::string& path, const znode::AclView& acl);
  void set(const std::string& path, const std::string& data);
  Client& admin() { return admin_; }

  // The data, stat and ACL of each node at or below `top`.
  std::map<std::string, std::string> nodes(const std::string& top);
  // What has reached the admin service and the purger since the last call.
  std::vector<std::string> take_executed() { return std::exchange(executed_, {}); }

 private:
  struct History {
    store::FaultyEnv env;
    std::unique_ptr<history::SegmentSet> files;
    history::ReadCaches caches;
    history::Batches batches;  // not in the files
  };

  bool run_errands(Member& server);
  history::Response answer(History& history, const history::Query& query);

  const znode::Options tree_;
  replica::testing::Ensemble ensemble_;
  std::map<ServerId, History> histories_;
  std::vector<std::string> executed_;
  Client admin_;
};

// A client with two connections to one server, of which the second speaks ClickHouse Keeper's dialect. It
// replaces a connection that the server has closed.
class Actor {
 public:
  Actor(World& world, Member& server, std::string subject);

  // The response, unless the connection was closed without one.
  std::optional<Reply> send(const Request& request);
  // The events since the last call, with their zxids.
  std::vector<std::string> take_events();

 private:
  struct Line {
    Client client;
    size_t taken = 0;  // of its replies
  };

  Line open(bool is_keepers);
  std::optional<Reply> collect(Line& line);

  World& world_;
  Member& server_;
  const std::string subject_;
  Line plain_;
  Line keepers_;
  std::array<std::vector<std::string>, 2> events_;  // of each line
};

// Everything in a response, for a comparison.
std::string text_of(const std::optional<Reply>& reply);
ErrorCode error_of(const std::optional<Reply>& reply);

}  // namespace paddock::isolation
