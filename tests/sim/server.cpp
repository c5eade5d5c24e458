#include "tests/sim/server.h"

#include <algorithm>
#include <utility>

#include "protocol/jute/codec.h"
#include "server/zab/identity/lineage.h"
#include "server/zab/packets.h"
#include "tests/sim/election_mesh.h"
#include "tests/sim/ensemble.h"
#include "tests/sim/output_hash.h"
#include "tests/sim/reconfigurations.h"
#include "tests/sim/rules.h"
#include "tests/sim/violation.h"
#include "znode/writes/txn_size.h"

namespace paddock::sim {
namespace {

constexpr int64_t kMaxTickMs = 100;  // as server/main/host.cpp

int64_t draw_drift(Random& random, const Knobs& knobs) {
  const int64_t most = knobs.drift_permille;
  return static_cast<int64_t>(random.below(static_cast<uint64_t>(2 * most + 1))) - most;
}

size_t max_txn_bytes(const Knobs& knobs) {
  const auto half = static_cast<int64_t>(knobs.max_packet_bytes / 2);
  return half == 0 ? INT32_MAX : znode::max_txn_bytes_for(half, half);
}

ConfigFiles draw_files(const Knobs& knobs, ServerId id, Random& random) {
  if (!knobs.reconfigures()) return {membership_of(knobs), 0, Random(0)};
  zab::Membership given = membership_given_to(id, knobs, random);
  // A joiner's first file names the joiner a voter, which nobody else knows of: to come back with that one is
  // an operator's mistake (docs/internals/simulation.md).
  const bool joins = !membership_of(knobs).members.contains(id);
  return {std::move(given), joins ? 0 : knobs.config_loss, Random(random.next())};
}

void apply_setup(const ServerSetup& setup, replica::TestOptions& options) {
  options.standalone = setup.is_standalone;
  options.engine.reconfig_enabled = options.engine.member_changes = setup.has_member_api;
  options.engine.numbers_first_config = false;
  options.engine.lone_start_ms = ServerSetup::kLoneStartMs;
  if (!setup.is_standalone) return;
  options.engine.self = ServerId{1};
  options.engine.membership = zab::membership_of_one(options.engine.self);
}

void hide_identity(zab::Ready& ready) {
  for (store::LogWork& work : ready.disk) {
    if (auto* write = std::get_if<store::WriteEpochs>(&work)) write->lineage = write->next_lineage = {};
  }
  for (zab::MessageOut& message : ready.messages) {
    if (auto* vote = std::get_if<zab::NotificationOut>(&message)) vote->message.extension.clear();
    auto* out = std::get_if<zab::PacketOut>(&message);
    if (out == nullptr) continue;
    const auto packet = jute::decoded<quorum::QuorumPacket>(out->packet.view());
    if (packet->type != static_cast<int32_t>(quorum::PacketType::leader_info)) continue;
    zab::LogSummary anonymous;
    anonymous.established_epoch = Zxid{packet->zxid}.epoch();
    out->packet = zab::encode_leader_info(anonymous.established_epoch, zab::encode_log_summary(anonymous));
  }
}

}  // namespace

Server::Server(World& world, ServerId id, Random random)
    : world_(world),
      id_(id),
      random_(random),
      clock_{draw_drift(random_, world.knobs), static_cast<int64_t>(random_.below(1'000'000))},
      disk_(world.scheduler, world.knobs, Random(random_.next())),
      files_(draw_files(world.knobs, id, random_)),
      learners_(world, *this),
      clients_(world, *this) {
  if (world.knobs.java_peers.contains(id)) java_.emplace(world.coverage, Random(random_.next()));
}

JavaPersonality::Mind Server::mind() const {
  const zab::Engine& engine = replica_->engine();
  const bool leads = engine.status().role() == zab::Role::leading && engine.status().phase() == zab::Phase::broadcast;
  return {disk_.asked(),
          engine.status().last_committed(),
          leads,
          [this] {
            StateImage image;
            image.merge(replica_->state().full_delta());
            return image;
          },
          [this](Zxid from, Zxid to) { world_.rules->fuzzy(from, to); },
          [this](Zxid zxid, LinkId link) {
            std::set<ServerId> others;
            for (const auto& server : world_.servers) {
              if (server->disk().durable().holds(zxid)) others.insert(server->id());
            }
            others.erase(learners_.peer_of(link));
            return world_.is_quorum(others);
          }};
}

replica::TestOptions Server::options() const {
  const Knobs& knobs = world_.knobs;
  replica::TestOptions options;
  options.engine.self = id_;
  options.engine.tick_ms = knobs.tick_ms;
  options.engine.init_limit_ticks = knobs.init_limit_ticks;
  options.engine.sync_limit_ticks = knobs.sync_limit_ticks;
  options.engine.unreachable_ms = knobs.silence_ms;
  options.engine.stall_ms = 3 * knobs.silence_ms;
  options.engine.priority = priority_;
  options.engine.cumulative_packets = !knobs.java_peers.contains(id_);
  options.engine.follower_commit = knobs.follower_commit && !knobs.java_peers.contains(id_);
  options.engine.commit_cache_count = knobs.history_count;
  options.engine.snapshot_syncs = options.engine.diff_syncs = knobs.most_syncs;
  options.engine.last_counter = knobs.last_counter;
  options.engine.max_txn_bytes = max_txn_bytes(knobs);
  options.engine.sync_buffer_bytes = knobs.sync_buffer_bytes;
  options.engine.sync_queue_bytes = knobs.sync_queue_bytes;
  options.engine.learner_queue_bytes = knobs.learner_queue_bytes;
  options.engine.has_oracle = knobs.has_oracle;
  if (knobs.has_observer_masters) {
    options.engine.observer_master_port = kObserverMasterPort;
    options.engine.observer_election_delay_ms = knobs.observer_delay_ms;
    options.engine.observer_reconnect_delay_ms = knobs.observer_delay_ms / 3;
  }
  // The replica inside a Java peer keeps a lineage, which a real one does not have.
  options.engine.lone_start_ms = knobs.java_peers.empty() ? knobs.tick_ms / 10 : INT32_MAX;
  options.tick_ms = knobs.tick_ms;
  options.request_throttle.max_requests = knobs.max_requests;
  options.write_window_bytes = knobs.write_window_bytes;
  options.local_sessions = options.upgrade_local_sessions = knobs.local_sessions;
  options.linearizable_reads = knobs.linearizable_reads;
  options.transparent_failover = knobs.transparent_failover;
  options.keeper_extensions = knobs.has_keeper_client;
  options.delta_bytes = knobs.delta_bytes;
  options.standalone = knobs.servers() == 1;
  options.engine.membership = files_.membership();
  // Of a history that was there before the simulation.
  if (knobs.first_zxid != Zxid{}) options.engine.previous_voters = zab::without_addresses(world_.membership);
  options.engine.reconfig_enabled = knobs.reconfigures();
  options.engine.standalone_enabled = false;
  if (setup_) apply_setup(*setup_, options);
  return options;
}

DiskClient Server::disk_client() {
  DiskClient client;
  client.persisted = [this](DiskSeq seq) {
    input([seq](replica::TestReplica& replica, Now now) { replica.persisted(seq, now); });
  };
  client.history_fetched = [this](const store::HistoryFetched& history) {
    input([history](replica::TestReplica& replica, Now now) { replica.engine().history_fetched(history, now); });
  };
  client.snapshot_piece = [this](const store::SnapshotPiece& piece) {
    input([piece](replica::TestReplica& replica, Now now) { replica.engine().snapshot_piece(piece, now); });
  };
  client.failed = [this](const Fault& fault) { disk_failed(fault); };
  return client;
}

// --- The process

void Server::start() {
  PADDOCK_CHECK(!up(), "server {} is up", id_.value);
  ++life_;
  replica::TestOptions given = options();
  znode::Options rules;
  rules.reconfig_enabled = given.engine.reconfig_enabled;
  rules.standalone = given.standalone;
  rules.super_digest = kSuperDigest;
  rules.max_txn_bytes = max_txn_bytes(world_.knobs);
  rules.close_session_lists_paths = world_.knobs.close_session_lists_paths;
  auto state = std::make_unique<znode::State>(rules);
  auto opened = disk_.open(*state, disk_client());
  if (!opened.ok()) {
    world_.tell("s{} does not start: {}", id_.value, opened.fault().message);
    return start_later();
  }
  store::Recovered& recovered = *opened;
  if (setup_ && setup_->is_joining && recovered.empty) recovered.damage = "db.autocreate is false";
  // Java's begin a history as soon as they are a quorum.
  const bool is_declared_new = setup_ && setup_->may_bootstrap && recovered.last_logged == Zxid{};
  recovered.initialized = java_.has_value() || is_declared_new;
  // Nor do they store a commit point, which would make them refuse each other.
  if (java_ && world_.has_lost_writes) recovered.confirmed = Zxid{};
  world_.tell("s{} starts: epochs {}/{}, checkpoint {}, committed {}, logged {}", id_.value,
              recovered.epochs.accepted, recovered.epochs.current, text(recovered.checkpoint),
              text(recovered.commit_point), text(recovered.last_logged));
  world_.observer->server_starts(*this, recovered);
  paused_ = ending_ = false;
  step_wanted_ = false;
  armed_ = Instant{INT64_MAX};
  committed_ = noted_ = Zxid{};
  watermarks_ = {};
  given.engine.asks_before_bootstrap = !java_;
  base_ = history::BaseNumber(disk_.base().number);
  if (!world_.has_lost_writes)
    given.history = replica::HistoryOptions{history_.start(id_, disk_.base(), recovered)};
  replica_ =
      std::make_unique<replica::TestReplica>(given, std::move(state), recovered, Random(random_.next()), now());
  if (front_end_ != nullptr) front_end_->process_started();
  next_tick_ = now().monotonic;
  if (world_.knobs.has_oracle) ask_oracle();
  step();
}

// As server/main/ensemble/oracle_file.cpp does. The read of the file takes as long as a sync of the log.
void Server::ask_oracle() {
  const bool grants = world_.oracle.allowed() == id_;
  const Input hear = [this, grants, asked_at = now().monotonic](replica::TestReplica& replica, Now now) {
    replica.engine().oracle_says(grants, asked_at, now);
    world_.scheduler.after_ns(zab::Oracle::kAnswerMs / 5 * 1'000'000, [this, life = life_] {
      if (life == life_) ask_oracle();
    });
  };
  world_.scheduler.after_ns(world_.knobs.sync.draw_ns(random_) / 4, [this, hear, life = life_] {
    if (life == life_) input(hear);
  });
}

void Server::mount(DiskImage image) {
  disk_.replace(std::move(image));
  history_ = {};
}

void Server::crash(bool lossy) {
  if (!up()) return;
  world_.tell("s{} crashes{}", id_.value, lossy ? ", what is not durable is lost" : "");
  ++life_;
  disk_.crash(lossy);
  history_.crash(lossy);
  learners_.process_ended(lossy);
  clients_.process_ended(lossy);
  world_.mesh->ended(id_, lossy);
  world_.observer->server_ended(*this);
  replica_.reset();
  restored_.reset();
  if (front_end_ != nullptr) front_end_->process_ended();
  if (java_) java_->process_ended();
  backlog_.clear();
}

// Fail-stop: whoever watches over the process starts it again.
void Server::disk_failed(const Fault& fault) {
  world_.tell("s{} ends: {}", id_.value, fault.message);
  world_.coverage.insert("a call to the disk fails");
  crash(false);
  start_later();
}

void Server::start_later() {
  const auto most = static_cast<uint64_t>(1'000'000 * world_.knobs.fault_lasts_ms);
  world_.scheduler.after_ns(static_cast<int64_t>(random_.below(most)) + 1, [this, life = life_] {
    if (life == life_ && !up()) start();
  });
}

void Server::terminate(int64_t patience_ns) {
  if (!up() || ending_) return;
  world_.tell("s{} is told to end", id_.value);
  ending_ = true;
  world_.scheduler.after_ns(patience_ns, [this, life = life_] {
    if (life == life_) crash(false);
  });
  input([](replica::TestReplica& replica, Now now) { replica.drain(now); });
}

void Server::set_priority(const zab::PriorityOptions& priority) {
  priority_ = priority;
  world_.tell("s{} has priority {} with a delay of {} ms", id_.value, priority.priority, priority.delay_ms);
  if (up())
    input([priority](replica::TestReplica& replica, Now) { replica.engine().set_condition(priority); });
}

void Server::pause(Instant until) {
  if (!up() || paused_) return;
  world_.tell("s{} pauses for {} ms", id_.value, (until.ns - world_.scheduler.now().ns) / 1'000'000);
  paused_ = true;
  world_.scheduler.at(until, [this, life = life_] {
    if (life != life_) return;
    world_.tell("s{} resumes", id_.value);
    paused_ = false;
    replica_->tick(now());  // before anything else
    resuming_ = true;
    for (const Input& input : std::exchange(backlog_, {})) run(input);
    resuming_ = false;
    step_wanted_ = false;
    if (!timer()) step();
  });
}

// --- Inputs

void Server::input(Input input) {
  if (!up()) return;
  if (paused_) {
    backlog_.push_back(std::move(input));
  } else {
    run(input);
  }
}

void Server::run(const Input& input) {
  input(*replica_, now());
  want_step();
}

void Server::want_step() {
  if (step_wanted_) return;
  step_wanted_ = true;
  const int64_t wait_ns =
      1000 * static_cast<int64_t>(random_.below(static_cast<uint64_t>(world_.knobs.batch_us) + 1));
  world_.scheduler.after_ns(wait_ns, [this, life = life_] {
    if (life == life_) step();
  });
}

void Server::arm_timer() {
  Instant next = next_tick_;
  if (const auto wake = replica_->engine().wake_at()) next = std::min(next, *wake);
  const Instant when = std::max(clock_.world(next), world_.scheduler.now());
  if (when >= armed_) return;
  armed_ = when;
  world_.scheduler.at(when, [this, when, life = life_] {
    if (life != life_ || armed_ != when) return;
    armed_ = Instant{INT64_MAX};
    if (!paused_ && !timer()) arm_timer();
  });
}

// True: something was due, and a step was made of it.
bool Server::timer() {
  const Now at = now();
  const auto wake = replica_->engine().wake_at();
  const bool tick = at.monotonic >= next_tick_;
  if (!tick && !(wake && at.monotonic >= *wake)) return false;
  replica_->tick(at);
  if (tick) {
    next_tick_ = at.monotonic.plus_ms(std::clamp<int64_t>(world_.knobs.tick_ms / 2, 1, kMaxTickMs));
    if (replica_->is_braking()) replica_->let_braked_go(at);
    learners_.look_for_silence(*replica_, at);
    note_commit_point();
  }
  step();
  return true;
}

// --- The batch

void Server::step() {
  if (paused_) return;  // the resume steps
  step_wanted_ = false;
  do {
    replica::TestWork ready = replica_->take_ready(now());
    if (setup_ && setup_->hides_identity) hide_identity(ready.peers);
    if (ready.restored) restored_ = std::move(ready.restored);
    carry_out(ready);
    const Status checked = replica_->engine().status().check_invariants(watermarks_);
    if (!checked) require(false, "Z20", "s{} breaks {}", id_.value, checked.fault().message);
  } while (clients_.resume(*replica_, now()));
  if (front_end_ != nullptr) front_end_->batch_ended();
  if (ending_ && replica_->idle()) return end_soon();
  arm_timer();
}

// The replica runs this step: it is gone in the next event.
void Server::end_soon() {
  world_.scheduler.after_ns(0, [this, life = life_] {
    if (life == life_) crash(false);
  });
}

void Server::carry_out(replica::TestWork& ready) {
  hash_output(world_.trace, id_, world_.scheduler.now(), ready);
  committed_ = std::max(committed_, ready.peers.committed);
  const bool before_checkpoint = !ready.deltas.empty();
  const uint64_t base = base_.in_use();  // of the state that was noted
  // As the host does: before a snapshot that is to replace what they are of.
  for (znode::Delta& delta : ready.deltas) disk_.checkpoint(std::move(delta));
  if (!ready.peers.disk.empty()) {
    // Only appends carry the commit point. After other work, the log thread writes it once it is idle.
    if (std::holds_alternative<store::Append>(ready.peers.disk.back())) noted_ = committed_;
    log_used_ = true;
    for (store::LogWork& work : ready.peers.disk) {
      world_.observer->disk_asked(*this, work);
      base_.asked(work);
      disk_.ask(std::move(work), committed_);
    }
    disk_.submit();
  }
  world_.observer->stepped(*this);
  if (!world_.has_lost_writes)
    history_.take(id_, ready.history, base, before_checkpoint,
                  world_.knobs.memory_fault > 0 && replica()->status(now()).integrity.corruptions > 0,
                  world_.rules->chronicle());
  if (world_.on_step) world_.on_step(*this);
  for (const zab::LinkCommand& command : ready.peers.links) {
    if (!std::holds_alternative<zab::CloseLink>(command)) learners_.carry_out(command);
  }
  for (const zab::MessageOut& message : ready.peers.messages) {
    if (const auto* packet = std::get_if<zab::PacketOut>(&message)) learners_.send(*packet);
    if (const auto* piece = std::get_if<zab::SnapshotOut>(&message)) learners_.send(*piece);
    if (const auto* vote = std::get_if<zab::NotificationOut>(&message)) {
      world_.observer->vote_sent(*this, *vote);
      quorum::Notification message = vote->message;
      if (java_) JavaPersonality::rewrite_vote(message);
      world_.mesh->send(id_, vote->to, message);
    }
  }
  if (java_) {
    for (const auto& [link, packet] : java_->overdue(mind())) learners_.transmit(link, packet);
  }
  for (const zab::LinkCommand& command : ready.peers.links) {
    if (std::holds_alternative<zab::CloseLink>(command)) learners_.carry_out(command);
  }
  for (const zab::PeerLost& lost : ready.peers.lost_peers) {
    if (lost.reason.find("too far behind") != std::string::npos)
      world_.coverage.insert("a learner's queue overflows");
  }
  if (!ready.peers.history_reads.empty()) world_.coverage.insert("history read from the log");
  if (!ready.peers.snapshot_reads.empty() && replica_->engine().status().role() == zab::Role::looking &&
      !ready.peers.snapshot_reads.front().close)
    world_.coverage.insert("a dropped tree reloaded");
  if (!ready.peers.snapshot_reads.empty()) world_.coverage.insert("snapshot read from the checkpoint");
  for (const store::HistoryRead& wanted : ready.peers.history_reads) disk_.read(wanted);
  for (const store::SnapshotRead& wanted : ready.peers.snapshot_reads) disk_.read(wanted);
  for (const zab::MembershipChanged& changed : ready.configs) files_.apply(changed);
  for (zookeeper::ClientOutput& output : ready.clients) clients_.send(std::move(output));
}

// As the host does: an idle log learns how far it is committed.
void Server::note_commit_point() {
  if (!std::exchange(log_used_, false) && noted_ < committed_) {
    noted_ = committed_;
    world_.trace.absorb(static_cast<uint64_t>(committed_.value));
    disk_.note(committed_);
  }
}

}  // namespace paddock::sim
