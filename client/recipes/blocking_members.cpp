#include "client/recipes/blocking_members.h"

#include <boost/asio/post.hpp>

namespace paddock::blocking {
namespace {

using OnInstances = std::function<void(const ServiceProvider::Instances&)>;

// The callback thread needs a copy of all instances. One copy for each change would make the first load of a
// service quadratic.
OnInstances batched(const boost::asio::any_io_executor& executor, OnInstances callback) {
  struct Batch {
    OnInstances callback;
    bool pending = false;
  };
  if (!callback) return nullptr;
  return [executor, batch = std::make_shared<Batch>(Batch{std::move(callback)})](
             const ServiceProvider::Instances& all) {
    if (std::exchange(batch->pending, true)) return;
    // The provider's state owns both this function and `all`, so `all` is valid while the batch exists.
    boost::asio::post(executor, [weak = std::weak_ptr<Batch>(batch), &all] {
      const auto alive = weak.lock();
      if (!alive) return;
      alive->pending = false;
      alive->callback(all);
    });
  };
}

}  // namespace

PersistentNode::PersistentNode(BlockingClient& zk, const std::string& path, const std::string& data,
                               Parents parents)
    : node_(zk) {
  node_.create(path, data, parents);
}

void PersistentNode::set_data(const std::string& data) {
  node_.call(&recipes::PersistentNode::set_data, data);
}

bool PersistentNode::is_present() const {
  return node_.call(&recipes::PersistentNode::is_present);
}

ErrorCode PersistentNode::error() const {
  return node_.call(&recipes::PersistentNode::error);
}

Outcome<Nothing> PersistentNode::until_present(const Limits& limits) const {
  return node_.run(&recipes::PersistentNode::until_present, limits);
}

Member::Member(BlockingClient& zk, const std::string& path, const std::string& identifier, GroupLayout layout,
               Parents parents)
    : member_(zk) {
  member_.create(path, identifier, layout, parents);
}

bool Member::is_present() const {
  return member_.call(&recipes::Member::is_present);
}

Outcome<Nothing> Member::until_present(const Limits& limits) const {
  return member_.run(&recipes::Member::until_present, limits);
}

Outcome<std::vector<std::string>> members(BlockingClient& zk, const std::string& path, const Limits& limits,
                                          GroupLayout layout) {
  return zk.run([&] { return recipes::members(zk.client(), path, limits, layout); });
}

ServiceRegistration::ServiceRegistration(BlockingClient& zk, const std::string& base,
                                         const ServiceInstance& instance)
    : registration_(zk) {
  registration_.create(base, instance);
}

ServiceRegistration::ServiceRegistration(BlockingClient& zk, const std::string& base,
                                         const ServiceInstance& instance,
                                         const std::vector<HealthCheck>& checks,
                                         std::function<void(const ServiceHealth&)> on_health)
    : registration_(zk) {
  registration_.create(base, instance, checks, registration_.callbacks().wrap(std::move(on_health)));
}

ServiceHealth ServiceRegistration::health() const {
  return registration_.call(&recipes::ServiceRegistration::health);
}

bool ServiceRegistration::is_registered() const {
  return registration_.call(&recipes::ServiceRegistration::is_registered);
}

Outcome<Nothing> ServiceRegistration::registered(const Limits& limits) const {
  return registration_.run(&recipes::ServiceRegistration::registered, limits);
}

Outcome<Nothing> ServiceRegistration::update(const ServiceInstance& instance, const Limits& limits) {
  return registration_.run(&recipes::ServiceRegistration::update, instance, limits);
}

Outcome<Nothing> ServiceRegistration::unregister(const Limits& limits) {
  return registration_.run(&recipes::ServiceRegistration::unregister, limits);
}

ServiceProvider::ServiceProvider(BlockingClient& zk, const std::string& base, const std::string& name,
                                 ProviderOptions options)
    : provider_(zk) {
  options.on_change =
      batched(zk.client()->executor(), provider_.callbacks().wrap(std::move(options.on_change)));
  options.passed_over = provider_.callbacks().wrap(std::move(options.passed_over));
  provider_.create(base, name, options);
}

Outcome<Nothing> ServiceProvider::until_ready(const Limits& limits) const {
  return provider_.run(&recipes::ServiceProvider::until_ready, limits);
}

std::optional<ServiceInstance> ServiceProvider::pick() {
  return provider_.call(&recipes::ServiceProvider::pick);
}

void ServiceProvider::note_error(const ServiceInstance& instance) {
  provider_.call(&recipes::ServiceProvider::note_error, instance);
}

ErrorCode ServiceProvider::error() const {
  return provider_.call(&recipes::ServiceProvider::error);
}

ServiceProvider::Instances ServiceProvider::instances() const {
  return provider_.call(&recipes::ServiceProvider::instances);
}

Outcome<std::vector<std::string>> service_names(BlockingClient& zk, const std::string& base,
                                                const Limits& limits) {
  return zk.run([&] { return recipes::service_names(zk.client(), base, limits); });
}

Outcome<std::vector<ServiceInstance>> service_instances(BlockingClient& zk, const std::string& base,
                                                        const std::string& name, const Limits& limits,
                                                        const PassedOver& passed_over) {
  std::vector<std::pair<std::string, std::string>> skipped;
  const PassedOver collect = [&](const std::string& id, const std::string& why) {
    skipped.emplace_back(id, why);
  };
  auto instances =
      zk.run([&] { return recipes::service_instances(zk.client(), base, name, limits, collect); });
  if (passed_over) {
    for (const auto& [id, why] : skipped) passed_over(id, why);
  }
  return instances;
}

Outcome<std::optional<ServiceInstance>> service_instance(BlockingClient& zk, const std::string& base,
                                                         const std::string& name, const std::string& id,
                                                         const Limits& limits) {
  return zk.run([&] { return recipes::service_instance(zk.client(), base, name, id, limits); });
}

Outcome<Nothing> remove_service_instance(BlockingClient& zk, const std::string& base, const std::string& name,
                                         const std::string& id, const Limits& limits) {
  return zk.run([&] { return recipes::remove_service_instance(zk.client(), base, name, id, limits); });
}

SetPartitioner::SetPartitioner(BlockingClient& zk, const std::string& path,
                               const std::vector<std::string>& items, const PartitionOptions& options)
    : partitioner_(zk) {
  partitioner_.create(path, items, options);
}

SetPartitioner::SetPartitioner(BlockingClient& zk, const std::string& path,
                               const std::vector<std::string>& items, std::chrono::milliseconds time_boundary,
                               PartitionOptions options)
    : partitioner_(zk) {
  options.time_boundary_ms = time_boundary.count();
  partitioner_.create(path, items, options);
}

SetPartitioner::State SetPartitioner::state() const {
  if (partitioner_.loop()->is_inherited()) return State::failure;
  return partitioner_.call(&recipes::SetPartitioner::state);
}

std::vector<SetPartitioner::Part> SetPartitioner::parts() const {
  return partitioner_.call(&recipes::SetPartitioner::parts);
}

ErrorCode SetPartitioner::error() const {
  return partitioner_.call(&recipes::SetPartitioner::error);
}

void SetPartitioner::release_set() {
  partitioner_.call(&recipes::SetPartitioner::release_set);
}

Outcome<SetPartitioner::State> SetPartitioner::next_state(State seen, const Limits& limits) const {
  Outcome<State> next = partitioner_.run(&recipes::SetPartitioner::next_state, seen, limits);
  if (next.forked()) next.value = State::failure;
  return next;
}

}  // namespace paddock::blocking
