// ServiceRegistration: an instance of a service that is registered for as long as this object is there, in
// the layout of Curator's service discovery: <base>/<name>/<id>.
//
//   ServiceRegistration here(zk, "/services", make_service_instance("web", "10.0.0.7", 8080));
//   co_await here.registered();
//
// Invariants
// 1. The id is ours: a node of that name that another session has left, or somebody else has made, is
//    replaced, once for each session of ours. So whoever registers last has the place, and two that are alive
//    do not fight for it.
// 2. After a lost session the instance is registered again, and after somebody has deleted the node.
// 3. The node is written when we have something to say: at first, with update(), and for a new session. What
//    somebody else writes in between, to disable the instance for example, stays until then.
// 4. A dynamic instance goes with this object. A fixed or permanent one stays, for that is what they are for;
//    unregister() takes it away.
// 5. With health checks, the instance is enabled only while all of them pass. It is registered as disabled
//    until then. A change of health is written as by update(). The checks end with unregister().
// 6. A replaced instance returns when the node is free, with its latest data. NodeOwner selects whether
//    update() and a new session also take the node back.
// 7. It creates no service whose name differs only in letter case from that of another, unless everyone may
//    register in both. Lookups would show only one of them. The error is no_auth.
//
// Thread rule: the client's executor.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/recipes/background.h"
#include "client/recipes/bell.h"
#include "client/recipes/health_monitor.h"
#include "client/recipes/hold.h"
#include "client/recipes/service_instance.h"

namespace paddock::recipes {

// Which of several live registrations with the same id has the node.
enum class NodeOwner {
  last_writer,  // each update(), change of health and new session takes it
  // Only the start takes it from a later registration, so a process that drains cannot hide its successor.
  // While that one has the node, registered() and update() return node_exists.
  last_registration,
};

class ServiceRegistration {
 public:
  ServiceRegistration(ClientPtr zk, const std::string& base, ServiceInstance instance);
  // `on_health` is called after each change of health(), and may not destroy this object. If a check is not
  // valid, registered() returns bad_arguments.
  ServiceRegistration(ClientPtr zk, const std::string& base, ServiceInstance instance,
                      const std::vector<HealthCheck>& checks, HealthMonitor::OnChange on_health = nullptr,
                      NodeOwner owner = NodeOwner::last_writer);
  ~ServiceRegistration() = default;

  // Triggered after the destructor or unregister(), when the deletion has succeeded, was refused or is not
  // needed.
  std::stop_token cleaned_up() const { return state_->cleaned_up.get_token(); }

  // The combined state of the checks; passing if there are none. The server may not have it yet.
  ServiceHealth health() const {
    background_.thread().require("ServiceRegistration::health");
    return state_->health;
  }

  // True: it was there, and ours, when last looked at.
  bool is_registered() const {
    background_.thread().require("ServiceRegistration::is_registered");
    return state_->present;
  }
  // The cause and the remedy if the latest attempt has failed by invariant 7, or else empty.
  std::string name_conflict() const {
    background_.thread().require("ServiceRegistration::name_conflict");
    return state_->name_conflict;
  }
  // Waits until it is there. bad_arguments: no JSON for a payload, a name or id that is none of a node, or
  // ServiceType::sequential, which its own maker cannot find again.
  Async<Outcome<Nothing>> registered(Limits limits = {});
  // Of the same name, id and type: what is told from now on; waits until it is. operation_timeout: it will
  // be.
  Async<Outcome<Nothing>> update(ServiceInstance instance, Limits limits = {});
  // For good; what somebody else has registered in its place stays. operation_timeout: it will be.
  Async<Outcome<Nothing>> unregister(Limits limits = {});

 private:
  struct State {
    State(const boost::asio::any_io_executor& executor, ServiceInstance what,
          const std::vector<HealthCheck>& checks);
    void say(const ServiceInstance& what);
    // What became of an attempt, which knew of so much that we have to say.
    void tell(ErrorCode outcome, uint64_t of);

    client::Wakeup wake;  // of keep()
    Bell bell;
    ServiceInstance instance;
    ServiceHealth health{true, {}};
    std::string data;
    std::string name_conflict;
    uint64_t wanted = 0;  // counts what we have had to say
    uint64_t said = 0;    // so much of it the node has been told
    uint64_t tried = 0;   // of so much the latest attempt knew
    bool present = false;
    bool leaving = false;
    bool gone = false;
    std::stop_source cleaned_up;
    ErrorCode err = ErrorCode::ok;  // of the latest attempt
  };
  using StatePtr = std::shared_ptr<State>;

  static Async<void> keep(ClientPtr zk, std::string path, NodeOwner owner, StatePtr state,
                          std::stop_token stop);
  Async<Outcome<Nothing>> until_said(Limits limits);

  const StatePtr state_;
  Background background_;
  std::optional<HealthMonitor> monitor_;
};

}  // namespace paddock::recipes
