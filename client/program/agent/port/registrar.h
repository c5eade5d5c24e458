// Registrar: carries out what LocalServices decides. It stores the node and the services, runs their probes,
// and publishes them. Only the last of these needs a server.
//
// Owner: the agent. Thread: the client's executor, which must have stopped before it is destroyed.
//
// Invariants
// 1. A registration is on disk before its response. If it cannot be stored, nothing changes.
// 2. While there is a server, a response waits briefly for the instances, so that the next query shows them.
// 3. After a restart, a service is published when its probes and those of the node have results. Until then
//    consumers keep the instance of the previous process, instead of seeing it critical.
// 4. A service file takes precedence over a stored service with the same id.
// 5. Definitions change only in operations of the DiskQueue, so a decision is still valid when it has been
//    stored. Heartbeats take effect at once, and are stored afterwards.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "client/program/agent/local_services.h"
#include "client/program/agent/port/clock.h"
#include "client/program/agent/port/data_directory.h"
#include "client/program/agent/port/disk_queue.h"
#include "client/program/agent/port/probes.h"
#include "client/program/agent/port/publisher.h"

namespace paddock::agent {

struct RegistrarOptions {
  std::string base;              // the znode above all services
  std::string config_directory;  // empty: none
  std::string payload = "null";  // a JSON object, to which each instance's payload is added
};

class Registrar {
 public:
  // `directory` must outlive it.
  Registrar(const client::ClientPtr& zk, const NodeInfo& node, RegistrarOptions options,
            const DataDirectory& directory, Publisher::HasServer has_server);
  // Stores the last heartbeats.
  ~Registrar();
  Registrar(const Registrar&) = delete;
  Registrar& operator=(const Registrar&) = delete;

  // Loads the service files and the stored services. Blocks.
  Status start();
  // Reads the service files again, and prints the outcome. After a fault, nothing has changed.
  void reload(const Respond& respond = [](const http::Response&) {});

  void handle(const LocalRequest& request, const Respond& respond);
  void tick();
  void leave(Instant deadline, Publisher::Done done) { publisher_.leave(deadline, std::move(done)); }

  const LocalServices& services() const { return services_; }
  bool is_starting() const { return !held_back_.empty(); }

 private:
  using Done = Publisher::Done;
  using Ids = std::set<std::string>;

  // May run on the disk's thread.
  Result<ServiceFiles> read_files() const;
  void load_stored(const LocalRequest& request, const std::string& source);
  Status load_stored_services();
  void load_stored_checks(const std::string& id);
  Status apply_files(const ServiceFiles& files, Done done);

  // The returned function may run on the disk's thread.
  std::function<Status()> storing(const Decision& decision) const;
  void store_later(const std::string& id, Decision::Change change);
  void carry_out(const LocalRequest& request, const Respond& respond);
  void deregister_overdue(const std::string& id);
  void record(const std::string& id, const std::string& check_id, std::string_view status,
              const std::string& output);

  Ids all_ids() const;
  // After a change of definitions: makes the probes and the znodes match services_.
  void synchronize(Ids ids, Done done);
  void publish(
      Ids ids, Done done = [] {});
  bool is_held_back(const std::string& id);

  const RegistrarOptions options_;
  const DataDirectory& directory_;
  LocalServices services_;
  Probes probes_;
  Publisher publisher_;
  std::string node_state_;  // as last published
  Ids held_back_;
  Ids overdue_;  // their deregistration is queued
  std::set<std::pair<std::string, Decision::Change>> unstored_;
  DiskQueue disk_;
};

}  // namespace paddock::agent
