// The etcd service on each server of a replica::testing::Ensemble, for tests that script each step. Random
// clients and faults belong in tests/sim.
//
//   Cluster cluster;
//   cluster.follower().put("a", "1");
//   CHECK(cluster.leader().get("a") == "1");
#pragma once

#include <catch2/catch.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../server_replica/ensemble.h"
#include "protocol/etcd/codec.h"
#include "server/etcd/service.h"
#include "server/etcd/store.h"
#include "tests/support/etcd/hosted_service.h"

namespace paddock::etcd::testing {

class Cluster;

// One server.
class Node final : public HostedService {
 public:
  Node(Cluster& cluster, replica::testing::Member& member) : cluster_(cluster), member_(member) {}

  replica::testing::Member& member() { return member_; }
  int64_t id() const { return member_.id().value; }
  const znode::State& state() { return member_.replica().state(); }

  // One slice of long work, for a node whose `is_lazy` is set.
  void work();

  // --- These run the ensemble until nothing is under way.
  template <class Message>
  Exchange& call(Method method, const Message& request) {
    return run(open(method, encode(request)));
  }
  int64_t put(std::string_view key, std::string_view value, int64_t lease = 0);
  std::optional<std::string> get(std::string_view key);
  int64_t grant(int64_t ttl_s);
  int64_t time_to_live(int64_t lease);
  // The response to the creation is taken.
  Exchange& watch(const WatchCreateRequest& request);

  bool is_lazy = false;  // long work advances only by work()

 private:
  friend class Cluster;

  Exchange& run(Exchange& exchange);
  void attach(const ServiceOptions& options, uint64_t seed);

  void post(CallEvent event) override;
  ErrorCode plan(std::string_view request, replica::Proposer& proposer, Now now) override;
  void work(Now now) override;
  bool has_work() const override { return !is_lazy && inner().has_work(); }

  Cluster& cluster_;
  replica::testing::Member& member_;
};

struct ClusterOptions {
  ServiceOptions service{.enabled = true, .client_url = {}, .secure_random = {}};
  replica::TestOptions replica{};
  int voters = 3;
  int observers = 0;
  bool attaches = true;  // false: like earlier versions, until attach() or a restart
};

class Cluster {
 public:
  explicit Cluster(const ClusterOptions& options = {});
  ~Cluster();

  replica::testing::Ensemble& ensemble() { return *ensemble_; }
  Node& node(int64_t id) { return *nodes_.at(static_cast<size_t>(id - 1)); }
  const std::vector<std::unique_ptr<Node>>& nodes() const { return nodes_; }
  Node& leader() { return node(ensemble_->leader().id().value); }
  Node& follower() { return node(ensemble_->follower().id().value); }

  void attach(Node& node);
  // Its open calls end with status Unavailable.
  void stop(Node& node);
  void start(Node& node);
  // Starts an empty server with the next id.
  Node& join();
  // Until nothing is under way, or for at most so many packets. No time passes.
  void run(size_t packets = SIZE_MAX);
  void pass(int64_t ms);
  // Until all running servers have a leader.
  void serve();

  // The next request that a leader plans makes these changes instead.
  std::vector<znode::ReservedChange> forged_changes;

 private:
  bool deliver();

  ServiceOptions options_;
  uint64_t last_seed_ = 0;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::unique_ptr<replica::testing::Ensemble> ensemble_;  // destroyed first
};

// "PUT a=1@2" or "DELETE a@3", with " was 0" if the event has prev_kv.
std::vector<std::string> events_of(const Exchange& watch);

}  // namespace paddock::etcd::testing
