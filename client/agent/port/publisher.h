// Publisher: keeps one ephemeral znode for the agent's node and for each of its services, also through
// outages and lost sessions.
//
// Owner: the registrar. Thread: the client's executor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "client/recipes/service_registration.h"
#include "protocol/base/time.h"

namespace paddock::agent {

class Publisher {
 public:
  // Called once: when the server has responded, after 3 seconds, or at once without a connection.
  using Done = std::function<void()>;

  // `base`: the znode above all services.
  Publisher(client::ClientPtr zk, std::string base) : zk_(std::move(zk)), base_(std::move(base)) {}

  // `id`: of a service, or kNodeId. An unchanged instance costs no request.
  void publish(const std::string& id, recipes::ServiceInstance instance, Done done);
  void withdraw(const std::string& id, Done done);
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
  client::Limits limits() const;

  const client::ClientPtr zk_;
  const std::string base_;
  std::map<std::string, Published> published_;
  Instant next_repair_;
};

}  // namespace paddock::agent
