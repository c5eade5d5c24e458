// Publisher: keeps one ephemeral znode for the agent's node and for each of its services, also through
// outages and lost sessions. It also keeps their persistent copies (known_copies.h).
//
// Owner: the registrar. Thread: the client's executor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "client/program/agent/port/known_copies.h"
#include "client/recipes/service_registration.h"
#include "protocol/base/time.h"

namespace paddock::agent {

class Publisher {
 public:
  // Called once: when the server has responded, after 3 seconds, or at once without a connection.
  using Done = std::function<void()>;

  // True if the agent reaches a server, if need be with its other session.
  using HasServer = std::function<bool()>;

  // `base`: the znode above all services.
  Publisher(client::ClientPtr zk, std::string base, const std::string& node_name, HasServer has_server)
      : zk_(std::move(zk)),
        base_(std::move(base)),
        has_server_(std::move(has_server)),
        copies_(*zk_, base_, node_name) {}

  // `id`: of a service, or kNodeId. An unchanged instance costs no request.
  void publish(const std::string& id, recipes::ServiceInstance instance, Done done);
  // Keeps what an earlier process has published for this service, until publish() or withdraw().
  void reserve(const std::string& id, const recipes::ServiceInstance& instance);
  void withdraw(const std::string& id, Done done);
  // Removes the copies, so that the node disappears when the session is closed. Needs tick() until `done`.
  void leave(Instant deadline, Done done);
  // Repeats the writes that the server has rejected.
  void tick(Instant now);

 private:
  struct Published {
    std::shared_ptr<recipes::ServiceRegistration> registration;
    recipes::ServiceInstance instance;
    std::string directory;
    ErrorCode reported_error = ErrorCode::ok;
  };

  void write(const std::string& id, Done done);
  bool copy_if_registered(const std::string& id);
  bool holds_node() const;
  void update_copies();
  int64_t patience_ms() const;

  const client::ClientPtr zk_;
  const std::string base_;
  const HasServer has_server_;
  std::map<std::string, Published> published_;
  KnownCopies copies_;
  std::set<std::string> uncopied_;  // ids whose originals are still being written
  Instant next_repair_;
};

}  // namespace paddock::agent
