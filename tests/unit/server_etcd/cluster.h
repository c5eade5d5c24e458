// The etcd service on each server of a replica::testing::Ensemble, with a transport in memory.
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

namespace paddock::etcd::testing {

// The views of the result point into `bytes`.
template <class Message>
Message parsed(std::string_view bytes) {
  Message message;
  if (decode(bytes, message, SIZE_MAX) != Error::ok) FAIL("a message is malformed");
  return message;
}

// The responses that the client of one call has received.
struct Exchange {
  CallId call;
  std::deque<std::string> messages;
  bool is_over = false;
  GrpcCode code = GrpcCode::ok;
  std::string error;
  bool is_paused = false;   // the server wants no more requests
  bool is_stalled = false;  // the client does not read
  size_t unread = 0;
  std::string partial;
  size_t missing = 0;  // of `partial`

  bool failed_with(Error expected) const { return is_over && error == text_of(expected); }
  template <class Response>
  Response response() const {
    INFO(error);
    REQUIRE((is_over && code == GrpcCode::ok && messages.size() == 1));
    return parsed<Response>(messages.front());
  }
};

class Cluster;

// One server. It stands between the replica and the service, so that tests can see and delay the hooks.
class Node final : private replica::FrontEnd {
 public:
  Node(Cluster& cluster, replica::testing::Member& member) : cluster_(cluster), member_(member) {}

  replica::testing::Member& member() { return member_; }
  int64_t id() const { return member_.id().value; }
  bool is_up() const { return service_ != nullptr; }
  Service& service() { return *service_; }
  const Store& store() const { return service_->store(); }
  const znode::State& state() { return member_.replica().state(); }

  // --- Without running the ensemble. The exchange lives as long as the cluster.
  Exchange& open(Method method, std::string request = {}, bool require_leader = false);
  void send(const Exchange& exchange, std::string message);
  void half_close(const Exchange& exchange);
  void cancel(Exchange& exchange);
  // The client stops reading, with the call's window already full.
  void stall(Exchange& exchange);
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
  void detach();
  void post(CallEvent event);
  bool deliver();

  replica::FrontEnd& inner() const { return service_->front_end(); }
  void attached(replica::FrontEndHost& host) override { inner().attached(host); }
  void state_ready(Now now) override;
  void state_lost(Now now) override { inner().state_lost(now); }
  void before(const txn::Txn& txn, replica::Ticket ticket, Now now) override {
    inner().before(txn, ticket, now);
  }
  void applied(const txn::Txn& txn, replica::Ticket ticket, Now now) override;
  void server_changed(Now now) override { inner().server_changed(now); }
  void lost(replica::Ticket ticket, Now now) override { inner().lost(ticket, now); }
  void answered(replica::Ticket ticket, std::optional<std::string_view> answer, Now now) override {
    inner().answered(ticket, answer, now);
  }
  void read_round_done(uint64_t round, Now now) override { inner().read_round_done(round, now); }
  ErrorCode plan(std::string_view request, replica::Proposer& proposer, Now now) override;
  std::string answer(std::string_view question, Now now) override { return inner().answer(question, now); }
  void tick(Now now) override { inner().tick(now); }
  void work(Now now) override;
  bool has_work() const override { return !is_lazy && inner().has_work(); }

  Cluster& cluster_;
  replica::testing::Member& member_;
  std::unique_ptr<Service> service_;
  std::deque<Exchange> exchanges_;  // a call's stream number is its index + 1
  std::vector<Exchange*> unread_;
};

struct ClusterOptions {
  ServiceOptions service{.enabled = true, .client_url = {}, .secure_random = {}};
  replica::ReplicaOptions replica{};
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
  // Until nothing is under way, or for at most so many packets. No time passes.
  void run(size_t packets = SIZE_MAX);
  void pass(int64_t ms);
  // Until all running servers have a leader.
  void serve();

  // A leader has planned `request`.
  std::function<void(Zxid, std::string_view request, ErrorCode code, bool has_changes)> on_planned;
  // May be called several times for a transaction, and in any order.
  std::function<void(Zxid)> on_committed;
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
