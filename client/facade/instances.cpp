// The registration and the listing of a service's instances. watches.cpp has their watch.
#include <paddock/paddock.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <utility>

#include "client/facade/call.h"
#include "client/facade/instance_records.h"
#include "client/facade/presence.h"
#include "client/pipelined_reads.h"
#include "client/recipes/naming.h"
#include "client/recipes/service_registration.h"
#include "client/recipes/service_spellings.h"
#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

// The recipe of one instance. It belongs to the client's thread.
class InstanceKeeper : public std::enable_shared_from_this<InstanceKeeper> {
 public:
  InstanceKeeper(Backend& backend, const std::string& service, recipes::ServiceInstance instance)
      : backend_(backend),
        node_(child_path(service, instance.id)),
        instance_(std::move(instance)),
        recipe_(backend.zk().client(), std::string(parent_path(service)), instance_, {}, nullptr,
                recipes::NodeOwner::last_registration) {
    backend.published_paths().add(node_, recipe_.cleaned_up());
  }

  std::stop_token cleaned_up() const { return recipe_.cleaned_up(); }

  // Returns the remedy for a registration that has failed with `err`, or an empty string.
  std::string remedy(ErrorCode err) const {
    if (err != ErrorCode::no_auth) return {};
    if (!recipe_.name_conflict().empty()) return recipe_.name_conflict();
    return "a service belongs to the user who first registered it; choose another name, or add this user "
           "to the ACL of " +
           std::string(parent_path(node_)) + ", or of its parent if it does not exist";
  }

  // An unchanged health is not written, so a program may report it after each of its own checks.
  client::Async<client::Outcome<client::Nothing>> publish(bool is_healthy, client::Limits limits) {
    const bool has_changed = std::exchange(instance_.enabled, is_healthy) != is_healthy;
    client::Outcome<client::Nothing> published;
    if (has_changed) {
      published = co_await recipe_.update(instance_, limits);
    } else {
      published = co_await recipe_.registered(limits);
    }
    if (published.err != ErrorCode::node_exists) co_return published;
    if (has_changed && !is_healthy) {
      backend_.log(LogLevel::warning, "set_healthy " + node_ +
                                          ": a later registration of this address and port has the node, and "
                                          "consumers see only its health; to disable a shared port, call "
                                          "set_healthy() in every process");
    }
    co_return client::Outcome<client::Nothing>{ErrorCode::ok, {}};
  }

  // No call waits for the registration in a later session, so its failure is logged.
  void report_later_refusals() {
    states_ = backend_.zk().client()->listen_state([this](const client::ConnectionState& state) {
      if (state != client::ConnectionState::connected) return;
      boost::asio::co_spawn(backend_.zk().client()->executor(), report_refusal(weak_from_this()),
                            boost::asio::detached);
    });
  }

 private:
  // Does not own the keeper while it waits, because only the keeper's destruction removes the instance.
  static client::Async<void> report_refusal(std::weak_ptr<InstanceKeeper> weak) {
    InstanceKeeper* const keeper = weak.lock().get();
    if (keeper == nullptr) co_return;
    const client::Limits unlimited;
    const client::Outcome<client::Nothing> registered = co_await keeper->recipe_.registered(unlimited);
    if (registered || registered.err == ErrorCode::node_exists) co_return;
    if (weak.expired() || keeper->backend_.zk().client()->ended()) co_return;
    const Error error = call_error(keeper->backend_, {"register_instance", keeper->node_, {}}, registered.err,
                                   keeper->remedy(registered.err));
    keeper->backend_.log(LogLevel::warning, std::string(error.what()) + "; the client keeps trying");
  }

  Backend& backend_;
  const std::string node_;
  recipes::ServiceInstance instance_;
  recipes::ServiceRegistration recipe_;
  client::Subscription states_;
};

// The directories may be older than the registration, and keep their ACLs.
void warn_if_hidden(const Call& call) {
  const auto lets_anyone_read = [](const client::OwnedAcl& entry) {
    return entry.scheme == "world" && (entry.perms & client::kPermRead) != 0;
  };
  for (const std::string& directory : {call.path(), std::string(parent_path(call.path()))}) {
    const auto acl = call.zk().get_acl(directory, call.limits());
    const bool is_hidden =
        acl ? std::none_of(acl.value.first.begin(), acl.value.first.end(), lets_anyone_read)
            : acl.err == ErrorCode::no_auth;
    if (!is_hidden) continue;
    return call.backend()->log(LogLevel::warning,
                               "register_instance " + call.path() +
                                   ": DNS and Consul's API do not show the instance; add world:anyone:r to "
                                   "the ACL of " +
                                   directory);
  }
}

Expected<std::vector<InstanceInfo>> read_instances(const Call& call) {
  const auto list = [&](const std::string& path) {
    return call.read([&] { return call.zk().children(path, call.limits()); });
  };
  const auto is_absent = [](ErrorCode err) { return err == ErrorCode::no_node || err == ErrorCode::no_auth; };
  const auto services = list(std::string(parent_path(call.path())));
  if (!services && !is_absent(services.err)) return call.error(services.err);
  const std::vector<std::string> directories =
      recipes::service_directories(call.path(), services.value.names);
  client::Outcome<recipes::Spellings> spellings;
  if (directories.size() > 1) {
    spellings = call.read([&] {
      return call.zk().run(
          [&] { return recipes::read_spellings(call.zk().client(), directories, call.limits()); });
    });
  }
  if (!spellings) return call.error(spellings.err);
  std::vector<std::string> nodes;
  for (const std::string& directory : directories) {
    const auto listed = list(directory);
    const bool is_denied = listed.err == ErrorCode::no_auth && directory == call.path();
    if (is_denied || (!listed && !is_absent(listed.err))) return call.error(listed.err);
    if (spellings.value.owner.hides(directory)) continue;
    for (const std::string& name : listed.value.names) nodes.push_back(child_path(directory, name));
  }
  const auto read = call.read([&] {
    return call.zk().run([&] { return client::get_each(call.zk().client(), nodes, call.limits()); });
  });
  if (!read) return call.error(read.err);
  std::vector<InstanceInfo> instances;
  for (const auto& node : read.value) {
    if (auto instance = node ? passing_instance(node.value.data) : std::nullopt)
      instances.push_back(std::move(*instance));
  }
  sort_instances(instances);
  return instances;
}

}  // namespace

// The state of an InstanceRegistration. Thread rule: any thread except the client's.
class RegisteredInstance {
 public:
  RegisteredInstance(const Call& call, const recipes::ServiceInstance& instance)
      : node_(child_path(call.path(), instance.id)), presence_(call, "register_instance", call.path(), [&] {
          const auto keeper = std::make_shared<InstanceKeeper>(*call.backend(), call.path(), instance);
          keeper_ = keeper.get();
          return Presence::Keeper{keeper, keeper->cleaned_up()};
        }) {}

  Expected<> await_node(const Call& call, bool is_healthy) {
    if (Expected<> published = publish(call, is_healthy); !published) return published;
    presence_.confirm();
    call.zk().call([&] {
      keeper_->report_later_refusals();
      call.backend()->check_directory_of(node_);
    });
    warn_if_hidden(call);
    return {};
  }

  // Unlike perform(), this also starts after the loss of the caller's lock, which may be the very reason.
  Expected<> set_healthy(bool is_healthy, const Timeout& timeout) {
    const Core core(presence_.backend(), {});
    const CallRequest request{"set_healthy", presence_.directory(), timeout};
    if (const auto error = admit(&core, request)) return *error;
    return publish(Call(core, request), is_healthy);
  }

 private:
  Expected<> publish(const Call& call, bool is_healthy) {
    const ErrorCode err = call.zk().run([&] { return keeper_->publish(is_healthy, call.limits()); }).err;
    if (err == ErrorCode::ok) return {};
    if (err == ErrorCode::no_node) return call.creation_error(err);
    return call.error(err, call.zk().call([&] { return keeper_->remedy(err); }));
  }

  const std::string node_;
  InstanceKeeper* keeper_ = nullptr;  // owned by `presence_`
  Presence presence_;
};

}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {

Expected<> InstanceRegistration::set_healthy(bool is_healthy, const Timeout& timeout) const {
  if (state_) return state_->set_healthy(is_healthy, timeout);
  return Error(Errc::closed, "set_healthy: the registration has ended; call register_instance() again");
}

Expected<InstanceRegistration> Connection::register_instance(std::string_view service,
                                                             const InstanceInfo& instance,
                                                             const Timeout& timeout,
                                                             const InstanceOptions& options) const {
  const auto path = facade::service_path("register_instance", service);
  if (!path) return Error(path.code(), path.message());
  const auto body = [&](const facade::Call& call) -> Expected<InstanceRegistration> {
    const auto record = facade::instance_to_register(call.path(), instance, options);
    if (!record) return call.error(Errc::bad_arguments, record.fault().message);
    // A recipe that starts during an outage would still create its node, briefly, after the call has failed.
    if (const ErrorCode err = call.await_connection(); err != ErrorCode::ok) return call.error(err);
    auto state = facade::make_process_local<facade::RegisteredInstance>(call, *record);
    if (const Expected<> present = state->await_node(call, options.healthy); !present)
      return Error(present.code(), present.message());
    return InstanceRegistration(std::move(state));
  };
  return facade::perform<InstanceRegistration>(core_, {"register_instance", path.value(), timeout}, body);
}

Expected<std::vector<InstanceInfo>> Connection::instances(std::string_view service,
                                                          const Timeout& timeout) const {
  using Instances = std::vector<InstanceInfo>;
  const auto path = facade::service_path("instances", service);
  if (!path) return Error(path.code(), path.message());
  return facade::perform<Instances>(core_, {"instances", path.value(), timeout},
                                    [](const facade::Call& call) -> Expected<Instances> {
                                      if (const auto error = call.catch_up()) return *error;
                                      return facade::read_instances(call);
                                    });
}

}  // namespace v2
}  // namespace paddock
