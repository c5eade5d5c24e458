// LocalServices: the services that are registered with this agent, and the states of their checks. It needs
// no server. The owner stores the services, runs their probes and publishes them. The node is among them, as
// the service kNodeId.
//
// A request takes two steps, so that one that cannot be stored changes nothing: decide() returns the service
// as it would be, and the owner calls put() when it has stored that.
//
// Owner: the registrar. One thread. Pure.
//
// Invariants
// 1. A check id belongs to one service.
// 2. Registering a service again keeps the states of its checks, and its maintenance mode.
// 3. The published instance changes only with a definition or a status, not with the output of a check.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/program/agent/requests.h"
#include "client/program/agent/service_files.h"
#include "protocol/base/time.h"

namespace paddock::agent {

inline constexpr size_t kMaxOutputBytes = 4096;

struct CheckStatus {
  std::string status = std::string(kCritical);
  std::string output = {};
  std::string published_output = {};  // as of the last change of the status
  Instant since = {};                 // of the status
  std::optional<Instant> expires = {};
  // Consecutive, up to the threshold. Both are 0 until the current definition has had a result.
  int64_t successes = 0;
  int64_t failures = 0;
  bool has_result = false;
  bool is_from_file = false;
};

struct LocalService {
  ServiceDefinition definition;
  std::map<std::string, CheckStatus> checks = {};  // one for each check of the definition, by id
  std::optional<std::string> maintenance = {};     // the reason
  bool is_from_file = false;                       // always true of the node

  // True until every probe has had a result.
  bool awaits_probes() const;
  bool is_critical() const;
  // A check has been critical for longer than its DeregisterCriticalServiceAfter.
  bool is_overdue(Instant now) const;
  // The checks that requests have added to a service from a file.
  std::vector<CheckDefinition> added_checks() const;
  // The maintenance mode and the states of the TTL checks, to be kept over a restart.
  std::string format_state(Now now) const;
  // Ignores what it cannot read, and what has expired.
  void restore_state(std::string_view text, Now now);
};

struct Decision {
  enum class Change : uint8_t { none, heartbeat, maintenance, definition };

  http::Response response;
  Change change = Change::none;
  std::string id = {};
  std::optional<LocalService> service = {};  // nothing: it is deregistered
};

class LocalServices {
 public:
  explicit LocalServices(NodeInfo node);

  // Requires: the action is not `reload`.
  Decision decide(const LocalRequest& request, Instant now) const;
  void put(const std::string& id, std::optional<LocalService> service);
  // The service as it is now, to store a change that has already been made.
  Decision current(const std::string& id, Decision::Change change) const;
  // Replaces all that came from files. Checks keep their states and TTLs. After a fault, nothing has changed.
  Status apply_files(const ServiceFiles& files, Instant now);

  // The result of a probe. `status` is one of the three. Returns true if the instance is to be published.
  bool record(const std::string& service_id, const std::string& check_id, std::string_view status,
              std::string output, Instant now);
  struct Expired {
    std::vector<std::string> changed;   // a TTL has run out
    std::vector<std::string> critical;  // for longer than DeregisterCriticalServiceAfter
  };
  Expired expire(Instant now);

  // Why the session cannot exist with this agent's checks; nothing if it can, or is of another node.
  std::optional<std::string> fault_of(const SessionRecord& session) const;
  const std::map<std::string, LocalService>& services() const { return services_; }
  const NodeInfo& node() const { return node_; }
  const LocalService* find(const std::string& id) const;

 private:
  const LocalService* owner_of(const std::string& check_id) const;
  Decision define(ServiceDefinition definition, bool keeps_checks, Instant now) const;
  Decision decide_on_check(const LocalRequest& request, Instant now) const;
  Result<LocalService> from_file(const ServiceDefinition& definition, const ServiceFiles& files,
                                 Instant now) const;

  NodeInfo node_;
  std::map<std::string, LocalService> services_;
  std::map<std::string, std::string> owners_;  // service ids by check id
};

}  // namespace paddock::agent
