#include "cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace paddock::etcd::testing {
namespace {

constexpr uint64_t kConnection = 1;
constexpr int64_t kTickMs = 50;

class WatchedProposer final : public replica::Proposer {
 public:
  explicit WatchedProposer(replica::Proposer& real) : real_(real) {}

  Zxid zxid() const override { return real_.zxid(); }
  ErrorCode propose(std::span<const znode::ReservedChange> changes) override {
    const ErrorCode code = real_.propose(changes);
    has_changes = code == ErrorCode::ok;
    return code;
  }
  ErrorCode propose_large(std::span<const znode::ReservedChange> changes) override {
    const ErrorCode code = real_.propose_large(changes);
    has_changes = code == ErrorCode::ok;
    return code;
  }

  bool has_changes = false;

 private:
  replica::Proposer& real_;
};

}  // namespace

// --- Node: the transport

void Node::post(CallEvent event) {
  service_->on_event(std::move(event), member_.now());
}

Exchange& Node::open(Method method, std::string request, bool require_leader) {
  static const auto caller = std::make_shared<const Caller>(Caller{"10.0.0.7"});
  Exchange& exchange = exchanges_.emplace_back();
  exchange.call = {kConnection, static_cast<uint32_t>(exchanges_.size())};
  post({.call = exchange.call,
        .message = std::move(request),
        .method = method,
        .require_leader = require_leader,
        .caller = caller});
  return exchange;
}

void Node::send(const Exchange& exchange, std::string message) {
  post({CallEvent::Kind::message, exchange.call, std::move(message)});
}

void Node::half_close(const Exchange& exchange) {
  post({CallEvent::Kind::half_close, exchange.call});
}

void Node::cancel(Exchange& exchange) {
  exchange.is_over = true;
  exchange.is_stalled = false;
  exchange.code = GrpcCode::cancelled;
  post({CallEvent::Kind::cancel, exchange.call});
}

void Node::stall(Exchange& exchange) {
  Outbox& outbox = service_->outbox();
  outbox.continue_message(exchange.call, std::string(Outbox::kCallWindow, ' '));
  outbox.outputs().pop_back();
  if (exchange.unread == 0) unread_.push_back(&exchange);
  exchange.unread += Outbox::kCallWindow;
  exchange.is_stalled = true;
}

// Returns true if the service has got an event.
bool Node::deliver() {
  for (CallOutput& output : std::exchange(service_->outbox().outputs(), {})) {
    Exchange& exchange = exchanges_.at(output.call.stream - 1);
    if (exchange.unread == 0 && output.size() > 0) unread_.push_back(&exchange);
    exchange.unread += output.size();
    if (exchange.is_over && exchange.code != GrpcCode::cancelled) FAIL("output after the end of a call");
    if (exchange.is_over) continue;
    if (output.kind == CallOutput::Kind::message) {
      if (exchange.missing != 0) FAIL("a message begins inside another one");
      exchange.missing = output.size() + output.remaining;
    }
    if (output.kind == CallOutput::Kind::message || output.kind == CallOutput::Kind::part) {
      if (output.size() > exchange.missing) FAIL("a message is longer than it was measured");
      exchange.partial.append(output.head).append(output.shared.view());
      exchange.missing -= output.size();
      if (exchange.missing == 0) exchange.messages.push_back(std::exchange(exchange.partial, {}));
    }
    if (output.kind == CallOutput::Kind::pause) exchange.is_paused = true;
    if (output.kind == CallOutput::Kind::resume) exchange.is_paused = false;
    if (!output.last) continue;
    if (output.code == GrpcCode::ok && exchange.missing != 0)
      FAIL("a message is shorter than it was measured");
    exchange.is_over = true;
    exchange.code = output.code;
    exchange.error = output.error;
  }
  return std::erase_if(unread_, [this](Exchange* exchange) {
           if (exchange->is_stalled) return false;
           const size_t bytes = std::exchange(exchange->unread, 0);
           post({.kind = CallEvent::Kind::drained,
                 .call = exchange->call,
                 .call_bytes = bytes,
                 .connection_bytes = bytes});
           return true;
         }) > 0;
}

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

void Node::attach(const ServiceOptions& options, uint64_t seed) {
  service_ = std::make_unique<Service>(options, Random(seed));
  member_.replica().attach(replica::FrontEndId::etcd, *this);
}

void Node::detach() {
  service_.reset();
  unread_.clear();
  for (Exchange& exchange : exchanges_) {
    if (!std::exchange(exchange.is_over, true)) exchange.code = GrpcCode::unavailable;
  }
}

void Node::state_ready(Now now) {
  for (const store::Append& record : member_.disk().log) {
    if (cluster_.on_committed && record.zxid <= state().last_applied()) cluster_.on_committed(record.zxid);
  }
  inner().state_ready(now);
}

void Node::applied(const txn::Txn& txn, replica::Ticket ticket, Now now) {
  if (cluster_.on_committed) cluster_.on_committed(txn.zxid());
  inner().applied(txn, ticket, now);
}

ErrorCode Node::plan(std::string_view request, replica::Proposer& proposer, Now now) {
  if (!cluster_.forged_changes.empty()) return proposer.propose(std::exchange(cluster_.forged_changes, {}));
  const Zxid zxid = proposer.zxid();
  WatchedProposer watched(proposer);
  const ErrorCode code = inner().plan(request, watched, now);
  if (cluster_.on_planned) cluster_.on_planned(zxid, request, code, watched.has_changes);
  return code;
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
  node.detach();
}

void Cluster::start(Node& node) {
  ensemble_->start(node.member());
  attach(node);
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
