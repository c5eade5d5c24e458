#include "tests/sim/priority_run.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>

#include "tests/sim/client.h"
#include "tests/sim/election_mesh.h"
#include "tests/sim/priority_checker.h"
#include "tests/sim/rules.h"
#include "tests/sim/server.h"
#include "tests/sim/standing_run.h"
#include "tests/sim/world.h"

namespace paddock::sim {
namespace {

class PriorityRun {
 public:
  explicit PriorityRun(const RunOptions& options)
      : random_(options.seed),
        trace_(options.trace),
        world_(make_knobs(random_), trace_, Random(~options.seed)) {
    world_.mesh = std::make_unique<ElectionMesh>(world_);
    world_.rules = std::make_unique<Rules>(world_);
    for (int id = 1; id <= world_.knobs.servers(); ++id) {
      world_.servers.push_back(std::make_unique<Server>(world_, ServerId{id}, Random(random_.next())));
      world_.servers.back()->set_priority({.delay_ms = kDelayMs});
    }
    client_ = std::make_unique<Client>(world_, 1, Random(random_.next()));
  }

  void play() {
    start();
    const size_t disconnects = client_->disconnects();
    const size_t choice = random_.below(kFaults.size());
    world_.coverage.insert(fmt::format("priority: {}", kFaults.at(choice)));
    checker_.is_unfit(world_.scheduler.now());
    preferred().set_priority({10, kDelayMs});
    const auto fault = static_cast<Failure>(choice);
    suffer(fault);
    is_unfit_ = world_.quiet = false;
    pass_until(checker_.wait_ms() + kSettleMs, [this] { return leader() == preferred_; });
    PriorityChecker::leads(leader(), preferred_, "after the fault");
    // A transfer that fails after the successor was named is a failover.
    if (fault != Failure::blocked_port)
      PriorityChecker::client_lost_connections(client_->disconnects() - disconnects);
    move_away_and_stop();
  }

  void report(RunResult& result) const {
    result.knobs = fmt::format("priorities, {}", world_.knobs.describe());
    result.hash = trace_.hash();
    result.virtual_ms = world_.scheduler.now().ms();
    result.events = world_.scheduler.events();
    result.servers = world_.servers.size();
    result.coverage = world_.coverage;
  }
  const Trace& trace() const { return trace_; }

 private:
  enum class Failure { crash_loop, pauses, slow_disk, hung_disk, low_disk, drained, partition, blocked_port };
  static constexpr std::array kFaults = {"a crash loop",        "repeated pauses",      "a slow disk",
                                         "an idle disk hangs",  "a full disk",          "drained",
                                         "a partial partition", "a blocked quorum port"};
  static constexpr int32_t kDelayMs = 2000;
  static constexpr int64_t kFaultMs = 12'000;
  static constexpr int64_t kSettleMs = 30'000;

  static Knobs make_knobs(Random& random) {
    Knobs knobs;
    knobs.voters = random.one_in(2) ? 3 : 5;
    knobs.observers = random.one_in(3) ? 1 : 0;
    knobs.tick_ms = 2000;
    knobs.wire = {200, 1000, 50};
    knobs.sync = {500, 2000, 50};
    knobs.real_log = random.one_in(2);
    knobs.transparent_failover = random.one_in(2);
    knobs.clients = 1;
    knobs.think_ms = 100;
    knobs.session_timeout_ms = 10'000;
    return knobs;
  }

  void start() {
    for (const auto& server : world_.servers) server->start();
    pass_until(kSettleMs, [this] { return leader() != ServerId{}; });
    first_leader_ = leader();
    require(first_leader_ != ServerId{}, "P1", "no leader is elected");
    // The lowest id is the last choice of an election and of a transfer without priorities.
    preferred_ = ServerId{first_leader_.value == 1 ? 2 : 1};
    do {
      bystander_ = ServerId{1 + static_cast<int64_t>(random_.below(world_.servers.size()))};
    } while (bystander_ == preferred_ || bystander_ == first_leader_);
    client_->start();
    client_->move_to(bystander_);
    pass(1000);
    world_.quiet = true;
    pass(100);
  }

  void suffer(Failure fault) {
    is_unfit_ = fault != Failure::crash_loop && fault != Failure::pauses && fault != Failure::blocked_port;
    world_.quiet = fault == Failure::hung_disk;
    const Instant end = in_ms(kFaultMs);
    switch (fault) {
      case Failure::crash_loop:
      case Failure::pauses:
        while (world_.scheduler.now() < end) interrupt(fault == Failure::crash_loop);
        return;
      case Failure::slow_disk:
        preferred().disk().slow_down(900);
        // Only the engine's writes show that a disk is slow, and there may be none for seconds.
        pass_until(kFaultMs, [this] {
          is_unfit_ = std::ranges::any_of(preferred().disk().in_flight(),
                                          [](const auto& work) { return work.has_value(); });
          return false;
        });
        // The leader may not have noticed the last slow write.
        is_unfit_ = false;
        pass(1000);
        return preferred().disk().slow_down(0);
      case Failure::hung_disk:
        preferred().disk().stall(end);
        return pass(kFaultMs);
      case Failure::low_disk:
        return switch_on_and_off([](replica::TestReplica& replica, bool on) { replica.set_disk_low(on); });
      case Failure::drained:
        return switch_on_and_off([](replica::TestReplica& replica, bool on) {
          replica.engine().set_condition(zab::Draining{on});
        });
      case Failure::partition:
        return partition();
      case Failure::blocked_port:
        world_.net.block_quorum_port(preferred().machine());
        pass(2 * kFaultMs);
        return world_.net.end_lasting_faults();
    }
  }

  void interrupt(bool crashes) {
    constexpr int64_t kAwayMs = 1500;
    pass(static_cast<int64_t>(random_.below(kDelayMs * 3 / 4)));
    crashes ? preferred().crash(false) : preferred().pause(in_ms(kAwayMs));
    is_unfit_ = true;
    pass(kAwayMs);
    is_unfit_ = false;
    if (crashes) preferred().start();
  }

  void switch_on_and_off(void (*set)(replica::TestReplica&, bool)) {
    preferred().input([set](replica::TestReplica& replica, Now) { set(replica, true); });
    pass(kFaultMs);
    preferred().input([set](replica::TestReplica& replica, Now) { set(replica, false); });
  }

  // It may begin just before the transfer is due, and may cut only one direction.
  void partition() {
    pass(static_cast<int64_t>(random_.below(kDelayMs)));
    const Machine other = world_.server(bystander_).machine();
    const uint64_t directions = 1 + random_.below(3);
    if ((directions & 1) != 0) world_.net.cut(preferred().machine(), other);
    if ((directions & 2) != 0) world_.net.cut(other, preferred().machine());
    pass(kFaultMs);
    world_.net.heal_all();
  }

  void move_away_and_stop() {
    // A new priority resets the count of attempts, so no back-off hides the effect of the manual transfer.
    preferred().set_priority({11, kDelayMs});
    const Instant asked_at = preferred().now().monotonic;
    bool is_accepted = false;
    for (int turn = 0; turn < 5; ++turn) {
      preferred().input([&](replica::TestReplica& replica, Now) {
        is_accepted = is_accepted || replica.engine().transfer_leadership_to(first_leader_, asked_at);
      });
      pass(100);
    }
    require(is_accepted, "P4", "a manual transfer is refused");
    pass(int64_t{3} * kDelayMs);
    PriorityChecker::leads(leader(), first_leader_, "after a manual transfer");
    world_.server(first_leader_).terminate(Server::kStopTimeoutNs);
    pass(kDelayMs / 2);
    PriorityChecker::leads(leader(), preferred_, "after a planned stop");
  }

  // Server 0 unless all servers that run serve under one leader.
  ServerId leader() {
    std::optional<ServerId> agreed;
    for (const auto& server : world_.servers) {
      if (!server->up() || server->ending()) continue;
      const ServerId named = server->replica()->engine().status().leader();
      if (!server->replica()->serving() || named != agreed.value_or(named)) return ServerId{};
      agreed = named;
    }
    return agreed.value_or(ServerId{});
  }

  template <class Done>
  void pass_until(int64_t limit_ms, const Done& is_done) {
    constexpr int64_t kStepMs = 50;
    const Instant end = in_ms(limit_ms);
    while (world_.scheduler.now() < end && !is_done()) {
      world_.run_until(std::min(end, in_ms(kStepMs)));
      if (is_unfit_) checker_.is_unfit(world_.scheduler.now());
      for (const auto& server : world_.servers) {
        const int64_t begun =
            server->up() ? server->replica()->engine().status().metrics().priority.transfers : 0;
        if (begun > std::exchange(transfers_[server->id()], begun))
          checker_.transfer_begins(world_.scheduler.now());
      }
    }
  }
  void pass(int64_t ms) {
    pass_until(ms, [] { return false; });
  }
  Instant in_ms(int64_t ms) const { return world_.scheduler.now().plus_ms(ms); }
  Server& preferred() { return world_.server(preferred_); }

  Random random_;
  Trace trace_;
  World world_;
  PriorityChecker checker_{kDelayMs};
  std::unique_ptr<Client> client_;
  ServerId first_leader_;
  ServerId preferred_;
  ServerId bystander_;  // the client's server
  bool is_unfit_ = false;
  std::map<ServerId, int64_t> transfers_;
};

}  // namespace

RunResult run_priorities(const RunOptions& options) {
  PriorityRun run(options);
  const StandingRun standing(options.seed, run.trace());
  RunResult result;
  result.violation = violation_by([&] { run.play(); });
  if (result.violation && options.tail != nullptr) run.trace().print_tail(options.tail);
  run.report(result);
  return result;
}

}  // namespace paddock::sim
