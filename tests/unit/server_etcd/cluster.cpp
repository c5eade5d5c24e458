#include "cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

CATCH_TRANSLATE_EXCEPTION(const paddock::sim::Violation& violation) {
  return fmt::format("breaks {}: {}", violation.rule, violation.what);
}

namespace paddock::etcd::testing {
namespace {

constexpr int64_t kTickMs = 50;

}  // namespace

// --- Node: calls

Exchange& Node::run(Exchange& exchange) {
  cluster_.run();
  return exchange;
}

int64_t Node::put(std::string_view key, std::string_view value, int64_t lease) {
  return call(Method::put, PutRequest{key, value, lease}).response<PutResponse>().header.revision;
}

std::optional<std::string> Node::get(std::string_view key) {
  const auto response = call(Method::range, RangeRequest{key}).response<RangeResponse>();
  return response.kvs.empty() ? std::nullopt : std::optional(std::string(response.kvs.front().value));
}

int64_t Node::grant(int64_t ttl_s) {
  return call(Method::lease_grant, LeaseGrantRequest{ttl_s}).response<LeaseGrantResponse>().id;
}

int64_t Node::time_to_live(int64_t lease) {
  return call(Method::lease_time_to_live, LeaseTimeToLiveRequest{lease})
      .response<LeaseTimeToLiveResponse>()
      .ttl;
}

Exchange& Node::watch(const WatchCreateRequest& request) {
  Exchange& exchange = open(Method::watch);
  send(exchange, encode(WatchRequest{request}));
  run(exchange);
  REQUIRE_FALSE(exchange.messages.empty());
  REQUIRE(parsed<WatchResponse>(exchange.messages.front()).created);
  exchange.messages.pop_front();
  return exchange;
}

// --- Node: the hooks

void Node::post(CallEvent event) {
  service().on_event(std::move(event), member_.now());
}

void Node::attach(const ServiceOptions& options, uint64_t seed) {
  create_service(options, Random(seed));
  member_.replica().attach(replica::FrontEndId::etcd, *this);
}

ErrorCode Node::plan(std::string_view request, replica::Proposer& proposer, Now now) {
  if (!cluster_.forged_changes.empty()) return proposer.propose(std::exchange(cluster_.forged_changes, {}));
  return inner().plan(request, proposer, now);
}

void Node::work(Now now) {
  if (!is_lazy) inner().work(now);
}

void Node::work() {
  inner().work(member_.now());
}

// --- Cluster

Cluster::Cluster(const ClusterOptions& options)
    : options_(options.service),
      ensemble_(
          std::make_unique<replica::testing::Ensemble>(options.replica, options.voters, options.observers)) {
  for (int64_t id = 1; id <= options.voters + options.observers; ++id) {
    nodes_.push_back(std::make_unique<Node>(*this, ensemble_->server(id)));
    if (options.attaches) attach(*nodes_.back());
  }
  pass(4 * kTickMs);
}

Cluster::~Cluster() = default;

void Cluster::attach(Node& node) {
  ServiceOptions options = options_;
  options.client_url = fmt::format("http://host{}:2379", node.id());
  node.attach(options, ++last_seed_);
}

void Cluster::stop(Node& node) {
  ensemble_->stop(node.member());
  node.destroy_service();
}

void Cluster::start(Node& node) {
  ensemble_->start(node.member());
  attach(node);
}

Node& Cluster::join() {
  nodes_.push_back(std::make_unique<Node>(*this, ensemble_->join(ServerId{std::ssize(nodes_) + 1})));
  attach(*nodes_.back());
  return *nodes_.back();
}

bool Cluster::deliver() {
  bool has_posted = false;
  for (const auto& node : nodes_) has_posted = (node->is_up() && node->deliver()) || has_posted;
  return has_posted;
}

void Cluster::run(size_t packets) {
  do {
    ensemble_->run(packets);
  } while (deliver() && packets == SIZE_MAX);
}

void Cluster::pass(int64_t ms) {
  for (; ms > 0; ms -= kTickMs) {
    ensemble_->pass(kTickMs);
    if (deliver()) run();
  }
}

void Cluster::serve() {
  ensemble_->serve();
  pass(4 * kTickMs);
}

std::vector<std::string> events_of(const Exchange& watch) {
  std::vector<std::string> events;
  for (const std::string& message : watch.messages) {
    for (const Event& event : parsed<WatchResponse>(message).events) {
      const KeyValue& kv = event.kv;
      events.push_back(event.type == EventType::put
                           ? fmt::format("PUT {}={}@{}", kv.key, kv.value, kv.mod_revision)
                           : fmt::format("DELETE {}@{}", kv.key, kv.mod_revision));
      if (event.prev_kv) events.back() += fmt::format(" was {}", event.prev_kv->value);
    }
  }
  return events;
}

}  // namespace paddock::etcd::testing
