#include "tests/sim/run.h"

#include <algorithm>
#include <memory>
#include <set>
#include <vector>

#include "tests/sim/client.h"
#include "tests/sim/divergence_run.h"
#include "tests/sim/election_mesh.h"
#include "tests/sim/etcd/clients.h"
#include "tests/sim/migration_run.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/operator_run.h"
#include "tests/sim/outage.h"
#include "tests/sim/planned_stop_run.h"
#include "tests/sim/priority_run.h"
#include "tests/sim/promotion_run.h"
#include "tests/sim/rules.h"
#include "tests/sim/server.h"
#include "tests/sim/session_run.h"
#include "tests/sim/slow_run.h"
#include "tests/sim/standing_run.h"
#include "tests/sim/state_checker.h"
#include "tests/sim/voter_change_run.h"
#include "tests/sim/world.h"

namespace paddock::sim {
namespace {

constexpr int kMostAtOnce = 100'000;     // events
constexpr uint64_t kOperatorsEvery = 5;  // of so many seeds one is of several histories
constexpr uint64_t kSlowEvery = 16;      // and one is a slow run
constexpr uint64_t kSessionsEvery = 16;  // and one is a session run
constexpr uint64_t kOutagesEvery = 8;
constexpr uint64_t kPlannedStopsEvery = 32;
constexpr uint64_t kPromotionsEvery = 32;
constexpr uint64_t kMigrationEvery = 16;
constexpr uint64_t kPrioritiesEvery = 32;
constexpr uint64_t kDivergenceEvery = 80;

// Separate streams of random numbers, so that etcd clients change nothing in the seeds without them.
constexpr uint64_t kEtcdKnobStream = 0x6574'6364'0000'0001;
constexpr uint64_t kEtcdClientStream = 0x6574'6364'8000'0002;
constexpr uint64_t kKeeperKnobStream = 0x6b65'6570'0000'0003;
constexpr uint64_t kOutageStream = 0x6f75'7461'0000'0004;
constexpr uint64_t kPriorityStream = 0x7072'696f'0000'0005;
constexpr uint64_t kEngineModeStream = 0x6d6f'6465'0000'0006;

constexpr Mode kModes[] = {
    {"operators", &RunOptions::operators, "every seed has an operator who changes and restores servers"},
    {"members", &RunOptions::members, "every seed changes members through etcd's API"},
    {"voter-changes", &RunOptions::voter_changes, "every seed has faults in a first start or an edit of the voters"},
    {"slow", &RunOptions::slow, "every seed has slow links or disks, and no faults"},
    {"etcd", &RunOptions::etcd, "every seed has etcd clients"},
    {"sessions", &RunOptions::sessions, "every seed has sessions that move, fall silent or wait"},
    {"outages", &RunOptions::outages, "every seed has a short safety phase before its outage"},
    {"memory-faults", &RunOptions::memory_faults, "bits change in the trees of the servers"},
    {"divergence", &RunOptions::divergence, "every seed has replicas that differ with valid checksums"},
    {"promotions", &RunOptions::promotions, "in every seed, the leader fails while it adds a voter"},
    {"planned-stops", &RunOptions::planned_stops, "every seed compares a planned stop with a crash"},
    {"priorities", &RunOptions::priorities, "every seed has a preferred leader with a lasting fault"},
    {"migration", &RunOptions::migration, "every seed has Java peers that lose a DIFF in a crash"},
    {"observer-masters", &RunOptions::observer_masters, "every seed has observers that learn from followers"},
    {"oracle", &RunOptions::oracle, "every seed has two voters and an oracle"},
    {"reconfigurations", &RunOptions::reconfigurations, "every seed has clients that request reconfigurations"},
};

Knobs knobs_of(const RunOptions& options, Random random) {
  // Most partial partitions need five voters, which few other seeds have.
  const bool is_about_outage = options.outages || (!options.etcd && options.seed % kOutagesEvery == 2);
  int voters = options.voters;
  if (is_about_outage && voters == 0) voters = random.one_in(6) ? 7 : 5;
  Random mode(options.seed ^ kEngineModeStream);
  const bool has_oracle = options.oracle || (voters == 0 && !options.reconfigurations && mode.one_in(12));
  Knobs knobs = with_congestion(draw_knobs(random, has_oracle ? 2 : voters), Random(~options.seed));
  if (options.reconfigurations) knobs = with_reconfigurations(knobs, Random(mode.next()));
  if (has_oracle) knobs = with_oracle(knobs, Random(mode.next()));
  if (options.observer_masters || mode.one_in(10)) knobs = with_observer_masters(knobs, Random(mode.next()));
  knobs = with_disk_faults(knobs, Random(mode.next()));
  knobs.follower_commit = options.seed % 3 != 0;  // off is the default, but on has more that can go wrong
  if (options.memory_faults) knobs.memory_fault = 6;
  if (is_about_outage) {
    knobs.safety_ms = int64_t{5} * knobs.tick_ms;
    return knobs;
  }
  knobs = with_keeper(knobs, Random(options.seed ^ kKeeperKnobStream));
  return with_etcd(knobs, Random(options.seed ^ kEtcdKnobStream), options.etcd);
}

// Ends a run whose ensemble needs disaster recovery, and therefore owes no progress.
struct QuorumLost {};

class Run {
 public:
  Run(const RunOptions& options, Random random)
      : trace_(options.trace), world_{knobs_of(options, Random(random.next())), trace_, Random(random.next())} {
    if (options.variation != 0) random = Random(random.next() + static_cast<uint64_t>(options.variation));
    world_.mesh = std::make_unique<ElectionMesh>(world_);
    world_.rules = std::make_unique<Rules>(world_);
    for (int server = 1; server <= world_.knobs.servers(); ++server) {
      world_.servers.push_back(std::make_unique<Server>(world_, ServerId{server}, Random(random.next())));
    }
    for (int client = 1; client <= world_.knobs.clients; ++client) {
      clients_.push_back(std::make_unique<Client>(world_, client, Random(random.next())));
    }
    draw_priorities(Random(options.seed ^ kPriorityStream));
    nemesis_ = std::make_unique<Nemesis>(world_, clients_, Random(random.next()));
    if (world_.knobs.has_etcd_clients)
      etcd_ = std::make_unique<EtcdClients>(world_, Random(options.seed ^ kEtcdClientStream));
  }

  void safety() {
    world_.tell("{}", world_.knobs.describe());
    for (const auto& from : world_.servers) {
      for (const auto& to : world_.servers)
        world_.net.limit(from->machine(), to->machine(), world_.knobs.link_bytes_per_s);
    }
    for (const auto& server : world_.servers) server->start();
    for (const auto& client : clients_) client->start();
    nemesis_->start();
    while (step(Instant{}.plus_ms(world_.knobs.safety_ms))) {
    }
  }

  // It begins amid the faults of the safety phase, or in an ensemble that has recovered from them.
  void outage(Random random) {
    Outage outage(world_, *nemesis_, *clients_.front(), Random(random.next()));
    if (random.one_in(2) && outage.choose_quorum()) return outage.run();
    recover();
    world_.quiet = false;
    if (outage.choose_quorum()) outage.run();
  }

  void recover() {
    nemesis_->stop();
    Instant healed = world_.scheduler.now();
    const size_t before = writes();
    const auto has_recovered = [&] { return writes() > before && everybody_serves(); };
    while (!has_recovered()) {
      if (step(bound(healed))) continue;
      if (!end_wait_for_oracle()) break;
      healed = world_.scheduler.now();
    }
    // Epochs of a few dozen transactions can end faster than a server with a slow disk synchronizes. Such a
    // server must join when the clients stop writing. A real epoch has 2^32 transactions.
    const bool are_epochs_short = world_.knobs.last_counter < Knobs{}.last_counter;
    // The same holds if a few transactions fill a learner's queue. A real one holds 64 MiB.
    const bool is_queue_short = world_.knobs.learner_queue_bytes < Knobs{}.learner_queue_bytes;
    world_.quiet = (are_epochs_short && writes() > before + world_.knobs.last_counter) ||
                   (is_queue_short && writes() > before);
    until(bound(world_.quiet ? world_.scheduler.now() : healed),
          "no write was answered or a server does not serve", has_recovered);
    world_.tell("all serve again");
    recovery_ms_ = world_.scheduler.now().ms() - healed.ms();
  }

  void liveness() {
    recover();
    world_.quiet = true;
    if (etcd_) {
      etcd_->finish(bound(world_.scheduler.now()));
      etcd_->judge();
    }
    until(bound(world_.scheduler.now()),
          "the servers do not come to one state, or sessions of the dead live on",
          [&] { return one_state() && only_the_living(); });
  }

  void judge() { world_.registers.judge(world_.coverage); }

  // The states, and what a start would make of each disk.
  void compare() {
    const Chronicle& chronicle = world_.rules->chronicle();
    for (const auto& server : world_.servers) {
      if (!server->up()) continue;
      const std::string whose = fmt::format("s{}", server->id().value);
      check_same_state(whose, server->replica()->state(), chronicle.state());
      world_.rules->compare_config(*server);
      server->crash(world_.net.random().one_in(2));
      znode::State state{znode::Options{}};
      const auto recovered = server->disk().open(state, {});
      require(recovered.ok(), "C12", "{} does not start again", whose);
      replay(state, *recovered);
      if (world_.rules->is_fuzzy(state.last_applied())) continue;
      const znode::StateChecksum found = state.checksum(),
                                 should = chronicle.checksum_at(state.last_applied());
      require(found.tree_digest == should.tree_digest && found.acl_hash == should.acl_hash &&
                  found.session_hash == should.session_hash,
              "C12", "what {} has stored gives another state at {}", whose, text(state.last_applied()));
    }
  }

  void report(RunResult& result) const {
    result.knobs = world_.knobs.describe();
    result.hash = trace_.hash();
    result.virtual_ms = world_.scheduler.now().ms();
    result.events = world_.scheduler.events();
    result.servers = world_.servers.size();
    for (const auto& client : clients_) result.answers += client->answered();
    result.writes = writes();
    result.committed = world_.rules->chronicle().log().size();
    result.elections = world_.rules->elections();
    result.snapshots = world_.rules->snapshots();
    result.truncations = world_.rules->truncations();
    result.faults = nemesis_->faults();
    result.reconfigurations = world_.rules->configs().changes();
    result.recovery_ms = recovery_ms_;
    result.coverage = world_.coverage;
  }
  const Trace& trace() const { return trace_; }

 private:
  // The short delay lets transfers happen between the faults.
  void draw_priorities(Random random) {
    if (!random.one_in(4)) return;
    world_.coverage.insert("leader priorities");
    const auto delay_ms = static_cast<int32_t>(20 + random.below(300));
    for (const auto& server : world_.servers) {
      if (!world_.knobs.java_peers.contains(server->id()))
        server->set_priority({static_cast<int32_t>(random.below(4)), delay_ms});
    }
  }

  Instant bound(Instant from) const {
    const Knobs& knobs = world_.knobs;
    const int64_t ticks = 4 * (knobs.init_limit_ticks + knobs.sync_limit_ticks);
    return from.plus_ms(ticks * knobs.tick_ms + 4 * knobs.session_timeout_ms + 2 * knobs.fault_lasts_ms +
                        10'000);
  }

  // Time stands still when a server asks for the same moment for ever.
  bool step(Instant end) {
    const Instant before = world_.scheduler.now();
    const bool stepped = world_.scheduler.step(end);
    at_once_ = world_.scheduler.now() == before ? at_once_ + 1 : 0;
    require(at_once_ < kMostAtOnce, "Z13", "time stands still at {} ms", before.ms());
    return stepped;
  }

  template <class Done>
  void until(Instant end, const char* what, Done&& done) {
    while (!done()) {
      const bool is_in_time = step(end);
      if (!is_in_time && stop_stranded_servers()) continue;
      if (!is_in_time && nemesis_->has_lost_quorum()) {
        world_.coverage.insert("reconfig: a quorum needs a lost disk");
        throw QuorumLost{};
      }
      require(is_in_time, "Z13", "{} ms after the last fault: {}", end.ms() - world_.knobs.safety_ms, what);
    }
  }

  // A removed server usually continues without a vote. These are the two documented cases in which it stays
  // out. Null: it is a member, or has no such excuse.
  const char* why_stranded(Server& server) const {
    if (!server.up() || server.replica()->serving()) return nullptr;
    if (world_.rules->configs().last().members.contains(server.id())) return nullptr;
    const zab::EngineStatus engine = server.replica()->engine().status();
    if (server.files().membership().members.size() == 1 && engine.configs().ignored_version() > 0 &&
        engine.wait_reason().kind == zab::WaitReason::Kind::previous_voters_missing)
      return "a removed server has files that list only itself";
    const auto leads_earlier_epoch = [&engine](const auto& other) {
      if (!other->up() || !other->replica()->serving()) return false;
      const zab::EngineStatus theirs = other->replica()->engine().status();
      return theirs.role() == zab::Role::leading && theirs.epochs().current < engine.epochs().accepted;
    };
    if (std::ranges::any_of(world_.servers, leads_earlier_epoch)) return "a removed server has a later epoch";
    return nullptr;
  }

  // With an oracle, an empty voter completes no quorum. That is a documented wait while the oracle allows no
  // voter, so the operator lets it allow the one that reports this.
  bool end_wait_for_oracle() {
    if (!world_.knobs.has_oracle || world_.oracle.acting_alone(world_.scheduler.now())) return false;
    for (const auto& server : world_.servers) {
      if (!server->up()) continue;
      const zab::WaitReason wait = server->replica()->engine().status().wait_reason();
      if (wait.kind != zab::WaitReason::Kind::voters_empty) continue;
      if (world_.server(*wait.servers.begin()).disk().durable().epochs.current > 0) continue;
      world_.tell("the operator lets the oracle allow s{}", server->id().value);
      world_.coverage.insert("oracle: an empty voter waits for it");
      world_.oracle.allow(server->id());
      return true;
    }
    return false;
  }

  // Plays the operator when the time is up. The other servers get no more time.
  bool stop_stranded_servers() {
    bool has_stopped = false;
    for (const auto& server : world_.servers) {
      const char* const reason = why_stranded(*server);
      if (reason == nullptr) continue;
      world_.coverage.insert(fmt::format("reconfig: {}", reason));
      server->crash(false);
      has_stopped = true;
    }
    return has_stopped;
  }

  size_t writes() const {
    size_t sum = 0;
    for (const auto& client : clients_) sum += client->written();
    return sum;
  }

  bool everybody_serves() const {
    return std::all_of(world_.servers.begin(), world_.servers.end(),
                       [](const auto& server) { return !server->up() || server->replica()->serving(); });
  }

  bool one_state() const {
    if (!everybody_serves()) return false;
    std::optional<Zxid> position;
    for (const auto& server : world_.servers) {
      if (!server->up()) continue;
      const Zxid applied = server->replica()->state().last_applied();
      if (applied != position.value_or(applied) || server->replica()->engine().status().outstanding() > 0)
        return false;
      position = applied;
    }
    return one_config();
  }

  bool one_config() const {
    if (!world_.knobs.reconfigures()) return true;
    const zab::Membership& last = world_.rules->configs().last();
    return std::all_of(world_.servers.begin(), world_.servers.end(), [&](const auto& server) {
      if (!server->up()) return true;
      const zab::Configs& configs = server->replica()->engine().status().configs();
      return !configs.is_pending() && configs.committed().members == last.members;
    });
  }

  // A session that nobody keeps alive ends.
  bool only_the_living() const {
    std::set<SessionId> alive;
    for (const auto& client : clients_) alive.insert(client->session());
    bool only = true;
    world_.rules->chronicle().state().for_each_session(
        [&](SessionId session, int32_t) { only = only && alive.contains(session); });
    return only;
  }

  Trace trace_;
  World world_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::unique_ptr<Nemesis> nemesis_;
  std::unique_ptr<EtcdClients> etcd_;  // null in a seed without them
  int64_t recovery_ms_ = 0;
  int at_once_ = 0;
};

}  // namespace

std::span<const Mode> all_modes() {
  return kModes;
}

RunResult run(const RunOptions& options) {
  const bool is_free = options.voters == 0 && !options.etcd && !options.outages && !options.memory_faults &&
                       !options.observer_masters && !options.oracle && !options.reconfigurations;
  if (options.voter_changes) return run_voter_change(options);
  if (options.planned_stops) return run_planned_stop(options);
  if (options.divergence) return run_divergence(options);
  if (options.priorities) return run_priorities(options);
  const bool operators = is_free && options.seed % kOperatorsEvery == 0;
  const bool is_slow = is_free && options.seed % kSlowEvery == 1;
  const bool is_of_sessions = is_free && options.seed % kSessionsEvery == 13;
  if (options.promotions) return run_promotion(options);
  if (options.members) return run_operators(options);
  if (options.migration) return run_migration(options);
  if (options.sessions) return run_sessions(options);
  if (options.slow || (is_slow && !options.operators)) return run_slowly(options);
  if (is_of_sessions && !options.operators) return run_sessions(options);
  if (operators && !options.operators && options.seed % kDivergenceEvery == 40) return run_divergence(options);
  if (options.operators || operators) return run_operators(options);
  if (is_free && options.seed % kPlannedStopsEvery == 19) return run_planned_stop(options);
  if (is_free && options.seed % kMigrationEvery == 7) return run_migration(options);
  if (is_free && options.seed % kPrioritiesEvery == 3) return run_priorities(options);
  if (is_free && options.seed % kPromotionsEvery == 27) return run_promotion(options);
  Run run(options, Random(options.seed));
  const StandingRun standing(options.seed, run.trace());
  RunResult result;
  result.violation = violation_by([&] {
    run.safety();
    try {
      run.outage(Random(options.seed ^ kOutageStream));
      run.liveness();
    } catch (const QuorumLost&) {
      return run.judge();
    }
    run.judge();
    run.compare();
  });
  if (result.violation && options.tail != nullptr) run.trace().print_tail(options.tail);
  run.report(result);
  return result;
}

}  // namespace paddock::sim
