#include "server/replica/replica.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/base/check.h"
#include "server/replica/core.h"
#include "server/replica/history_report.h"
#include "server/replica/status_report.h"
#include "server/replica/wait_advice.h"

namespace paddock::replica {
namespace {

template <class T>
void append(std::vector<T>& to, std::vector<T>&& from) {
  if (to.empty()) {
    to = std::move(from);
  } else {
    to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  }
}

// The replica itself handles the sequence and the priority events.
void append(zab::Ready& to, zab::Ready&& from) {
  append(to.disk, std::move(from.disk));
  append(to.messages, std::move(from.messages));
  append(to.links, std::move(from.links));
  append(to.history_reads, std::move(from.history_reads));
  append(to.snapshot_reads, std::move(from.snapshot_reads));
  append(to.lost_peers, std::move(from.lost_peers));
  to.committed = from.committed;
}

// The writes of a batch are logged together, so the last one stands for all.
void note_writes(const zab::Ready& ready, insight::WriteTimes& times, Now now) {
  const auto last = std::find_if(ready.disk.rbegin(), ready.disk.rend(), [](const store::LogWork& work) {
    return std::holds_alternative<store::Append>(work);
  });
  times.forget(ready.committed);
  if (last == ready.disk.rend()) return;
  const auto& append = std::get<store::Append>(*last);
  times.logged(append.zxid, append.seq, now.monotonic);
}

}  // namespace

Replica::Replica(const ReplicaOptions& options, std::unique_ptr<znode::State> state,
                 const store::Recovered& recovered, Random random, Now now)
    : core_(std::make_unique<Core>(options, std::move(state), recovered, random, now)) {}

Replica::~Replica() = default;

SessionHost& Replica::session_host() {
  return core_->sessions;
}

void Replica::attach(FrontEndId id, FrontEnd& front_end) {
  core_->front_ends.attach(id, front_end);
}

// --- Input

void Replica::tick(Now now) {
  core_->engine.tick(now);
  core_->server.is_unverified = core_->engine.status().is_unverified();
  core_->activity.ticked = now;
  core_->wake_guards();
  core_->activity.load.tick(now.monotonic);
  core_->machine.deltas().tick(now.monotonic);
  core_->sessions.front_end().tick(now);
  if (core_->server.is_leader && !is_draining_) core_->leader.tick(now);
  core_->front_ends.tick(now);
}

void Replica::persisted(DiskSeq seq, Now now) {
  core_->activity.write_times.persisted(seq, now.monotonic);
  core_->engine.persisted(seq);
}

zab::Engine& Replica::engine() {
  return core_->engine;
}

uint64_t Replica::ask_servers(std::string_view parameters) {
  return core_->load_questions.ask(parameters);
}

void Replica::reply_to_server(uint64_t query, std::string_view body) {
  core_->load_questions.answer(query, body);
}

uint64_t Replica::last_read_round() const {
  return core_->read_rounds.last_done();
}

void Replica::set_short_of_memory(bool is_short) {
  core_->server.is_short_of_memory = is_short;
}

void Replica::set_memory_limit(int64_t bytes) {
  core_->server.memory_limit_bytes = bytes;
}

bool Replica::compact_tree() {
  return core_->machine.compact(
      [this](znode::NodeIndex node, const char* old_data) { core_->front_ends.data_moved(node, old_data); });
}

void Replica::delay_writes(bool delays, Now now) {
  core_->pending.set_delayed(delays);
  core_->leader.writes().set_delayed(delays);
  if (!delays && core_->server.is_leader) core_->leader.writes().resume(now);
}

void Replica::set_history_memory(size_t held_bytes, size_t room_bytes) {
  if (history::Recorder* const recorder = core_->machine.recorder()) recorder->set_memory(held_bytes, room_bytes);
}

znode::StateCheck::Result Replica::check_state(znode::StateCheck& check, size_t bytes, Now now) {
  const znode::StateCheck::Result result = check.step(state(), bytes);
  if (result == znode::StateCheck::Result::corrupt) core_->examine_state(now);
  return result;
}

void Replica::set_disk_low(bool is_low) {
  core_->conditions.own().is_disk_low = is_low;
  core_->wake_guards();
}

bool Replica::is_replacing_state() const {
  return core_->machine.is_replacing() || !core_->machine.has_tree();
}

void Replica::cut_delta() {
  core_->machine.deltas().cut();
}

void Replica::set_delta_room(DeltaRoom room) {
  core_->machine.deltas().set_room(room);
}

size_t Replica::unbuilt_delta_bytes() const {
  return core_->machine.deltas().unbuilt_bytes();
}

HostWork Replica::replay(std::span<const store::Append> records, Now now) {
  Core& core = *core_;
  if (history::Recorder* const recorder = core.machine.recorder()) recorder->observe(now, /*is_live=*/false);
  core.front_ends.update(now);
  for (const store::Append& record : records) core.process(zab::Committed{record.zxid, record.txn}, now);
  HostWork work;
  take_changes(work);
  return work;
}

bool Replica::restore(std::unique_ptr<znode::State> snapshot, Zxid newest, RestoreOptions options) {
  if (core_->restore.busy()) return false;
  core_->restore.begin(std::move(snapshot), newest, std::move(options));
  return true;
}

std::optional<SaveRequest> Replica::save_request() const {
  return core_->divergence_guard.save_request();
}

void Replica::tree_saved(uint64_t request, const Result<std::string>& file, Now now) {
  core_->divergence_guard.tree_saved(request, file, now.monotonic);
  core_->wake_guards();
}

// --- Output

// Applying a transaction may submit or propose more, so this runs until the engine has nothing left.
void Replica::process_sequence(zab::Ready& work, Now now) {
  Core& core = *core_;
  for (;;) {
    core.front_ends.update(now);
    core.pending.flush(now);
    core.read_rounds.flush(now);
    zab::Ready ready = core.engine.take_ready();
    if (ready.empty()) {
      if (core.run_guards(now)) continue;
      return;
    }
    for (size_t i = 0; i < ready.sequence.size(); ++i) {
      if (i % znode::Tree::kPrefetchedPaths == 0) core.prefetch(std::span(ready.sequence).subspan(i));
      core.process(ready.sequence[i], now);
      // Each item is freed at once, because a recovered log tail may be as large as the tree.
      ready.sequence[i].emplace<zab::SyncPoint>();
    }
    if (!ready.sequence.empty() && core.server.is_leader) core.leader.writes().resume(now);
    for (zab::PriorityEvent& event : ready.priority_events) core.remarks.emplace_back(std::move(event));
    append(work, std::move(ready));
  }
}

void Replica::take_changes(HostWork& work) {
  work.deltas = core_->machine.deltas().take(std::ranges::any_of(work.peers.disk, [](const store::LogWork& each) {
    return std::holds_alternative<store::SnapshotEnd>(each);
  }));
  if (history::Recorder* const recorder = core_->machine.recorder()) {
    if (!work.deltas.empty()) recorder->cut();
    work.history = recorder->take();
  }
}

HostWork Replica::take_ready(Now now) {
  Core& core = *core_;
  PADDOCK_CHECK(core.sessions.is_attached(), "the replica has no session front end");
  // An oracle's permission to commit alone lasts only a short time (Engine::oracle_says).
  if (core.engine.status().configs().sole()) core.engine.tick(now);
  history::Recorder* const recorder = core.machine.recorder();
  if (recorder != nullptr) recorder->observe(now, serving());

  if (core.state_guard.has_work()) {
    core.state_guard.check_memory();
    core.examine_state(now);
    core.wake_guards();
  }
  HostWork work;
  do {
    process_sequence(work.peers, now);
  } while (core.sessions.front_end().work(now) || core.restore.work(now));
  core.front_ends.work(now);
  process_sequence(work.peers, now);
  core.sessions.watches().work();
  note_writes(work.peers, core.activity.write_times, now);

  if (is_draining_ && !has_outstanding_requests()) core.machine.deltas().flush_soon();
  take_changes(work);
  work.configs = std::exchange(core.configs, {});
  work.remarks = std::exchange(core.remarks, {});
  for (znode::QuotaExcess& excess : core.leader.writes().take_excesses()) work.remarks.emplace_back(std::move(excess));
  for (const auto& refusal : core.leader.writes().take_refusals())
    core.sessions.front_end().write_refused(refusal.exceeded, refusal.address);
  for (IntegrityEvent& event : core.state_guard.take_events()) work.remarks.emplace_back(std::move(event));
  for (IntegrityEvent& event : core.divergence_guard.take_events()) work.remarks.emplace_back(std::move(event));
  work.audit = std::exchange(core.audit, {});
  work.admin_requests = core.load_questions.take_questions();
  work.admin_replies = core.load_questions.take_answers();
  work.restored = core.restore.take_outcome();
  return work;
}

// Without turns of its own, a delta would advance only with requests, and delay hundreds of them.
bool Replica::wants_turn() const {
  return core_->restore.wants_turn() || core_->front_ends.has_work() || core_->state_guard.has_work() ||
         core_->machine.state().delta_begun() || core_->sessions.watches().has_work();
}

// --- Shutdown

void Replica::drain(Now now) {
  core_->sessions.front_end().shut_down(now);
  is_draining_ = true;
  core_->is_stopping = true;
  core_->wake_guards();
  // A leader that does not serve yet must release its followers too, before the process flushes its files.
  const bool leads = core_->server.is_leader || core_->engine.status().role() == zab::Role::leading;
  hands_over_ = leads && core_->machine.membership().members.size() > 1;
  if (!hands_over_) return;
  core_->engine.tick(now);  // the transfer measures from the engine's time, which is old on an idle leader
  core_->engine.stop();
}

bool Replica::has_outstanding_requests() const {
  Core& core = *core_;
  return !core.pending.is_idle() || !core.leader.writes().idle() || !core.learner.idle() ||
         core.engine.status().outstanding() > 0 || core.restore.busy() || !core.sessions.front_end().is_idle() ||
         core.sessions.watches().has_work();
}

bool Replica::idle() const {
  return !has_outstanding_requests() && !(hands_over_ && core_->server.has_leader) &&
         !(is_draining_ && core_->machine.deltas().is_flushing());
}

// --- Status

bool Replica::serving() const {
  return core_->server.has_leader || core_->sessions.front_end().is_read_only();
}

bool Replica::is_state_corrupt() const {
  return state().is_corrupt() || core_->state_guard.is_suspect() || core_->divergence_guard.withholds_backups();
}

ServerStatus Replica::status(Now now) const {
  Core& core = *core_;
  ServerStatus status;
  core.sessions.front_end().describe(status);
  describe_tree(core.machine.state(), status);
  describe_role(core.options, core.engine, core.machine.membership(), status);
  describe_calls(core.front_ends.calls().reads_us, core.front_ends.calls().writes_us, status.stats);
  status.uptime_ms = now.monotonic.ms() - core.started.ms();
  status.drained = core.server.is_drained;
  status.restoring = core.server.is_restoring;
  status.outlook = !serving() ? explain_wait(core.engine, core.options) : status.restoring ? kRestoringRemark : "";
  status.is_unverified = core.engine.status().is_unverified();
  if (status.is_unverified) status.outlook = explain_wait(core.engine, core.options);
  if (core.server.is_state_suspect) status.outlook = kSuspectRemark;
  status.integrity = core.state_guard.status();
  core.divergence_guard.describe(status.integrity);
  status.is_disk_low = core.conditions.own().is_disk_low;
  if (const auto& full = core.server.full_disk) status.full_disk = full->value;
  status.stats.learner_revalidates = core.learner_revalidates;
  status.stats.writes_delayed += core.leader.writes().delayed();
  status.stats.writes_in_flight_bytes = static_cast<int64_t>(core.pending.ordered_bytes());
  if (status.leader && core.server.is_leader) {
    for (LeaderStatus::Peer& peer : status.leader->peers) {
      if (!peer.behind) peer.behind = core.leader.learners().behind(ServerId{peer.server}, now.monotonic);
    }
  }
  return status;
}

DigestStatus Replica::digests() const {
  DigestStatus status;
  for (const znode::State::DigestEntry& entry : state().digest_history())
    status.digests.emplace_back(entry.zxid, entry.digest);
  return status;
}

HistoryStatus Replica::history() const {
  return report_history(core_->engine, core_->options, core_->machine);
}

Activity& Replica::activity() {
  return core_->activity;
}

void Replica::reset_server_stats() {
  core_->learner_revalidates = 0;
  core_->leader.writes().reset_stats();
  core_->front_ends.calls() = {};
}

const znode::State& Replica::state() const {
  return core_->machine.state();
}

}  // namespace paddock::replica
