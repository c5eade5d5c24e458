// AdminService: everything that a server offers its operators: four-letter words, the HTTP commands, metrics,
// probes, the web console, snapshot and restore, and the requests of `paddock top` and its relatives.
//
// It reads the server through one interface, admin::ServerView. The replica and the ZooKeeper front end
// hand it AdminRequests.
//
// Owner: the host. Threads: the loop thread. The loop only copies what a response needs; other threads format
// and send it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/admin/server_view.h"
#include "server/admin/service/server_parts.h"
#include "server/admin/service/telemetry.h"
#include "server/http/messages.h"

namespace paddock {

class SnapshotRestore;

// The ports of the front ends use the admin service through these hooks, and extend it before it starts.
struct AdminHooks {
  const ServerParts& parts;
  const admin::ServerView& view;
  SnapshotRestore& restore;
  // Each takes one command's requests from the client port, and replies through ServerParts::reply(). They
  // read or replace data, so only root and the server's user are local callers.
  std::map<std::string_view, std::function<void(const replica::AdminRequest&, const admin::Caller&)>>
      commands = {};
  std::function<http::AnswerMaker(const http::Request&)> etcd_view = {};  // answers /console/etcd
};

class AdminService {
 public:
  explicit AdminService(ServerParts parts);
  ~AdminService();
  AdminService(const AdminService&) = delete;
  AdminService& operator=(const AdminService&) = delete;

  // Opens the HTTP ports. A port that is taken is logged and tried again, and does not stop the start.
  void start();
  // The number of the admin port, or 0 while it is closed.
  uint16_t port() const;
  AdminHooks& hooks();
  void tick(Now now);
  // See ScrubService::finish().
  void finish();
  // ServerParts::settings has changed.
  void settings_changed();
  Telemetry& telemetry();

  // The response to the first bytes of a connection, or nothing if they are no four-letter word.
  std::optional<std::string> answer_word(ConnectionId connection, std::string_view received);

  // Each returns false if the value is not for this service.
  [[nodiscard]] bool take(zookeeper::ClientOutput& output);
  [[nodiscard]] bool take(const store::SnapshotPiece& piece);
  // Takes the admin requests, the replies of other servers, and the end of a restore. Call it at the end of
  // each batch.
  void take(replica::HostWork& work, const zookeeper::Output& output);
  // A delta with the state up to `applied` is on its way to the checkpoint.
  void note_delta(Zxid applied);
  // At every tick.
  void note_disk_progress(store::DiskProgress progress);

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace paddock
