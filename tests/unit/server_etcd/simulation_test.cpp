// The etcd service on real replicas, with random clients and faults. PADDOCK_SEEDS=first..last chooses the
// seeds; `scripts/mutants --etcd` uses that.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "checker.h"
#include "workload.h"

namespace paddock::etcd::testing {
namespace {

ClusterOptions simulated_options(Random& random) {
  ClusterOptions options;
  options.observers = random.one_in(4) ? 1 : 0;
  options.replica.engine.history_count = 1 + random.below(8);
  // Tiny slices and fragments, so that a few keys take the paths of millions.
  options.service.slice_units = random.one_in(4) ? 4096 : 4 + static_cast<int64_t>(random.below(24));
  options.service.max_request_bytes = 1200;
  if (random.one_in(2)) options.service.max_kept_deletion_bytes = 0;
  options.service.progress_interval_ms = 500;
  return options;
}

class Simulation {
 public:
  explicit Simulation(uint64_t seed)
      : random_(seed), workload_(Random(random_.next())), cluster_(simulated_options(random_)) {
    cluster_.on_planned = [this](Zxid zxid, std::string_view request, ErrorCode code, bool has_changes) {
      history_.planned[zxid] = {std::string(request), code, has_changes};
    };
    cluster_.on_committed = [this](Zxid zxid) {
      const auto found = history_.planned.find(zxid);
      if (found != history_.planned.end() && !found->second.committed) found->second.committed = now();
    };
    if (random_.one_in(2)) cluster_.ensemble().purge_logs();
  }

  void run() {
    for (int step = 0; step < 400; ++step) {
      if (random_.one_in(20)) disturb();
      if (random_.one_in(40)) check_rebuild(any_node());
      for (uint64_t left = random_.below(4); left > 0; --left) act(any_node());
      for (const auto& node : cluster_.nodes()) {
        if (is_running(*node) && node->is_lazy && random_.one_in(2)) node->work();
      }
      if (random_.one_in(5)) {
        cluster_.pass(random_.one_in(8) ? 1500 : 100);
      } else {
        cluster_.run(1 + random_.below(4));
      }
      note_responses();
    }
    finish();
  }

 private:
  Instant now() { return cluster_.ensemble().now().monotonic; }
  Node& any_node() { return *cluster_.nodes()[random_.below(cluster_.nodes().size())]; }
  bool is_running(const Node& node) const { return node.is_up() && !paused_.contains(node.id()); }

  void heal(Node& node) {
    if (paused_.erase(node.id()) > 0) cluster_.ensemble().resume(node.member());
    if (node.is_up()) return;
    node.is_lazy = random_.one_in(2);
    cluster_.start(node);
  }

  // A paused server is also a partition: the others time out on it, or it is left with them paused.
  void disturb() {
    Node* node = &any_node();
    for (const auto& other : cluster_.nodes()) {
      if (!is_running(*other) && !random_.one_in(3)) return heal(*other);
      if (is_running(*other) && other->member().mode() == "leader" && random_.one_in(2)) node = other.get();
    }
    if (!is_running(*node)) return heal(*node);
    // Requests are on their way when the fault strikes.
    for (int i = 0; i < 3; ++i) act(*node);
    node->member().step();
    const uint64_t fault = random_.below(7);
    if (fault < 2) cluster_.stop(*node);
    if (fault == 2 || fault == 3) {
      paused_.insert(node->id());
      cluster_.ensemble().pause(node->member());
    }
    if (fault == 4) cluster_.ensemble().reset_links(node->member());
    if (fault > 4) node->is_lazy = !node->is_lazy;
  }

  void act(Node& node) {
    if (!node.is_up()) return;
    const uint64_t action = random_.below(20);
    if (action < 14) {
      const bool is_write = action < 9;
      auto [method, request] = is_write ? workload_.write() : workload_.read();
      Exchange& exchange = node.open(method, request);
      if (random_.one_in(50)) node.cancel(exchange);
      history_.calls.push_back(
          {method, std::move(request), is_write, &exchange, now(), workload_.revision, compacted_});
      open_calls_.push_back(&history_.calls.back());
    } else if (action < 17) {
      renew(node);
    } else if (action < 19) {
      use_watch(node);
    } else if (random_.one_in(3)) {
      export_keyspace(node);
    }
  }

  void export_keyspace(Node& node) {
    history_.snapshots.push_back(&node.open(Method::snapshot));
    for (const auto& other : cluster_.nodes()) {
      if (!other->is_up()) continue;
      history_.hashes.push_back(&other->open(Method::hash_kv, encode(HashKvRequest{workload_.revision})));
    }
  }

  void renew(Node& node) {
    auto& calls = history_.keep_alives;
    auto call = std::find_if(calls.begin(), calls.end(),
                             [&](const auto& open) { return open.node == &node && !open.exchange->is_over; });
    if (call == calls.end()) call = calls.insert(call, {{}, &node.open(Method::lease_keep_alive), &node});
    call->renewals.emplace_back(workload_.lease(), now());
    node.send(*call->exchange, encode(LeaseKeepAliveRequest{call->renewals.back().first}));
  }

  void use_watch(Node& node) {
    auto& calls = history_.watches;
    auto call = std::find_if(calls.begin(), calls.end(),
                             [&](const auto& open) { return open.node == &node && !open.exchange->is_over; });
    if (call == calls.end()) call = calls.insert(call, {{}, &node.open(Method::watch), &node});
    WatchRequest request{WatchProgressRequest{}};
    if (random_.one_in(8)) {
      request.request = WatchCancelRequest{static_cast<int64_t>(random_.below(call->watchers.size() + 1))};
    } else if (random_.one_in(3)) {
      request.request = call->watchers.emplace_back(workload_.watch());
    }
    node.send(*call->exchange, encode(request));
    if (call->exchange->is_stalled) {
      call->exchange->is_stalled = random_.one_in(2);
    } else if (random_.one_in(4)) {
      node.stall(*call->exchange);
    }
    if (random_.one_in(30)) node.cancel(*call->exchange);
  }

  void note_responses() {
    std::erase_if(open_calls_, [this](const UnaryCall* call) {
      if (!call->exchange->is_over || call->exchange->code != GrpcCode::ok) return call->exchange->is_over;
      const auto response = parsed<HeaderResponse>(call->exchange->messages.at(0));
      workload_.revision = std::max(workload_.revision, response.header.revision);
      if (call->method == Method::compact) {
        compacted_ = std::max(compacted_, parsed<CompactionRequest>(call->request).revision);
      }
      return true;
    });
  }

  void finish() {
    for (const auto& node : cluster_.nodes()) {
      heal(*node);
      node->is_lazy = false;
    }
    for (const WatchCall& watch : history_.watches) watch.exchange->is_stalled = false;
    cluster_.serve();
    // Longer than the longest lease and a timeout of the ensemble.
    cluster_.pass(18'000);
    Checker checker(history_);
    checker.check_calls();
    checker.check_watches();
    checker.check_exports();
    checker.check_leases();

    const Model& model = checker.model();
    cluster_.leader().call(Method::compact, CompactionRequest{cluster_.leader().put("last", "")});
    for (const auto& node : cluster_.nodes()) {
      check_rebuild(*node);
      const Store& store = node->store();
      require_rule(store.revision() == model.revision() + 1, "replies", "the last revision differs");
      require_rule(store.leases().all().empty(), "expiry", "a lease has outlived its TTL");
      const znode::Tree& tree = node->state().tree();
      const auto nodes = static_cast<size_t>(tree.child_count(tree.find(store.paths().bucket(0))));
      require_rule(nodes == model.live_keys() + 1, "sweep",
                   fmt::format("{} nodes hold {} keys", nodes, model.live_keys() + 1));
      require_rule(node->state().digest_mismatches() == 0, "rebuild", "the trees differ");
    }
  }

  Random random_;
  Workload workload_;
  History history_;
  Cluster cluster_;
  std::set<int64_t> paused_;
  std::vector<const UnaryCall*> open_calls_;
  int64_t compacted_ = 0;
};

}  // namespace

TEST_CASE("the etcd service agrees with the model under crashes, pauses and snapshots", "[simulation]") {
  uint64_t first = 1;
  uint64_t last = 25;
  if (const char* seeds = std::getenv("PADDOCK_SEEDS")) {
    char* rest = nullptr;
    first = last = std::strtoull(seeds, &rest, 10);
    if (std::string_view(rest).starts_with("..")) last = std::strtoull(rest + 2, nullptr, 10);
  }
  for (uint64_t seed = first; seed <= last; ++seed) {
    INFO("seed " << seed);
    Simulation(seed).run();
  }
}

}  // namespace paddock::etcd::testing
