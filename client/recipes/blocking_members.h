// Blocking group membership, service discovery and partitioning. See blocking.h.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "client/recipes/blocking_guard.h"
#include "client/recipes/group.h"
#include "client/recipes/persistent_node.h"
#include "client/recipes/service_discovery.h"
#include "client/recipes/service_provider.h"
#include "client/recipes/service_registration.h"
#include "client/recipes/set_partitioner.h"

namespace paddock::blocking {

using recipes::command_check;
using recipes::DownPolicy;
using recipes::GroupLayout;
using recipes::HealthCheck;
using recipes::http_check;
using recipes::HttpCheckOptions;
using recipes::json_text;
using recipes::make_service_instance;
using recipes::PartitionOptions;
using recipes::PassedOver;
using recipes::PickStrategy;
using recipes::ProviderOptions;
using recipes::ServiceHealth;
using recipes::ServiceInstance;
using recipes::ServiceType;
using recipes::tagged_payload;
using recipes::tcp_check;
using recipes::UriSpec;

class PersistentNode {
 public:
  PersistentNode(BlockingClient& zk, const std::string& path, const std::string& data,
                 Parents parents = Parents::persistent);

  // Returns before the server has the new data.
  void set_data(const std::string& data);
  bool is_present() const;
  ErrorCode error() const;
  Outcome<Nothing> until_present(const Limits& limits = {}) const;

 private:
  OnClientThread<recipes::PersistentNode> node_;
};

class Member {
 public:
  Member(BlockingClient& zk, const std::string& path, const std::string& identifier,
         GroupLayout layout = GroupLayout::kazoo, Parents parents = Parents::by_layout);

  bool is_present() const;
  Outcome<Nothing> until_present(const Limits& limits = {}) const;

 private:
  OnClientThread<recipes::Member> member_;
};

Outcome<std::vector<std::string>> members(BlockingClient& zk, const std::string& path,
                                          const Limits& limits = {}, GroupLayout layout = GroupLayout::kazoo);

class ServiceRegistration {
 public:
  ServiceRegistration(BlockingClient& zk, const std::string& base, const ServiceInstance& instance);
  ServiceRegistration(BlockingClient& zk, const std::string& base, const ServiceInstance& instance,
                      const std::vector<HealthCheck>& checks,
                      std::function<void(const ServiceHealth&)> on_health = nullptr);

  ServiceHealth health() const;
  bool is_registered() const;
  Outcome<Nothing> registered(const Limits& limits = {}) const;
  Outcome<Nothing> update(const ServiceInstance& instance, const Limits& limits = {});
  Outcome<Nothing> unregister(const Limits& limits = {});

 private:
  OnClientThread<recipes::ServiceRegistration> registration_;
};

// ProviderOptions::on_change is called once for changes that arrive together.
class ServiceProvider {
 public:
  using Instances = recipes::InstancePicker::Instances;

  ServiceProvider(BlockingClient& zk, const std::string& base, const std::string& name,
                  ProviderOptions options = {});

  Outcome<Nothing> until_ready(const Limits& limits = {}) const;
  bool ready(const Limits& limits = {}) const { return until_ready(limits).err == ErrorCode::ok; }
  std::optional<ServiceInstance> pick();
  void note_error(const ServiceInstance& instance);
  Instances instances() const;
  ErrorCode error() const;

 private:
  OnClientThread<recipes::ServiceProvider> provider_;
};

Outcome<std::vector<std::string>> service_names(BlockingClient& zk, const std::string& base,
                                                const Limits& limits = {});
// `passed_over` runs on the calling thread.
Outcome<std::vector<ServiceInstance>> service_instances(BlockingClient& zk, const std::string& base,
                                                        const std::string& name, const Limits& limits = {},
                                                        const PassedOver& passed_over = nullptr);
Outcome<std::optional<ServiceInstance>> service_instance(BlockingClient& zk, const std::string& base,
                                                         const std::string& name, const std::string& id,
                                                         const Limits& limits = {});
Outcome<Nothing> remove_service_instance(BlockingClient& zk, const std::string& base, const std::string& name,
                                         const std::string& id, const Limits& limits = {});

class SetPartitioner {
 public:
  using State = recipes::SetPartitioner::State;
  using Part = recipes::SetPartitioner::Part;

  SetPartitioner(BlockingClient& zk, const std::string& path, const std::vector<std::string>& items,
                 const PartitionOptions& options = {});
  // `time_boundary` replaces options.time_boundary_ms.
  SetPartitioner(BlockingClient& zk, const std::string& path, const std::vector<std::string>& items,
                 std::chrono::milliseconds time_boundary, PartitionOptions options = {});

  State state() const;
  std::vector<Part> parts() const;
  ErrorCode error() const;
  void release_set();
  Outcome<State> next_state(State seen, const Limits& limits = {}) const;

 private:
  OnClientThread<recipes::SetPartitioner> partitioner_;
};

}  // namespace paddock::blocking
