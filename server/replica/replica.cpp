#include "server/replica/replica.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/replica/clients/connect_handshake.h"
#include "server/replica/clients/maintenance.h"
#include "server/replica/clients/operator_questions.h"
#include "server/replica/front_ends/front_ends.h"
#include "server/replica/limits/brake_queue.h"
#include "server/replica/limits/request_throttle.h"
#include "server/replica/replica_state.h"
#include "server/replica/reports/history_report.h"
#include "server/replica/reports/status_report.h"
#include "server/replica/requests/past_reads.h"
#include "server/replica/requests/read_path.h"
#include "server/replica/requests/read_rounds.h"
#include "server/replica/requests/request_path.h"
#include "server/replica/restore/restore_run.h"
#include "server/replica/roles/load_questions.h"
#include "server/replica/sequence.h"

namespace paddock::replica {
namespace {

using Stage = ClientConnection::Stage;

// The server stops reading from a client once so much of its output waits (response_gate.h).
constexpr size_t kMostHeldBytes = 1 << 20;

template <class T>
void append(std::vector<T>& to, std::vector<T>&& from) {
  if (to.empty()) {
    to = std::move(from);
  } else {
    to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  }
}

// The sequence has been worked off; the rest is for the host.
void append(zab::Ready& to, zab::Ready&& from) {
  append(to.disk, std::move(from.disk));
  append(to.messages, std::move(from.messages));
  append(to.links, std::move(from.links));
  append(to.history_reads, std::move(from.history_reads));
  append(to.snapshot_reads, std::move(from.snapshot_reads));
  append(to.lost_peers, std::move(from.lost_peers));
  to.committed = from.committed;
}

}  // namespace

struct Replica::Impl {
  ReplicaState replica;
  ReadPath reads;
  ConnectHandshake handshake;
  RequestPath requests;
  RequestThrottle throttle;
  BrakeQueue brakes;
  Sequence sequence;
  Maintenance maintenance{replica};
  PastReads past_reads{replica, reads};
  OperatorQuestions operator_questions{replica, reads};
  LoadQuestions load_questions{replica};
  RestoreRun restore;
  ReadRounds read_rounds;
  FrontEnds front_ends;
  const Instant started;
  Instant ticked;
  bool draining = false;
  bool hands_over = false;  // and is not done before it has

  Impl(const ReplicaOptions& options, std::unique_ptr<znode::State> state, const store::Recovered& recovered,
       Random random, Now now)
      : replica(options, std::move(state), recovered, random, now.monotonic),
        reads(replica),
        handshake(replica, random, now),
        requests(replica, reads),
        throttle(replica, requests),
        brakes(replica, requests, throttle),
        sequence(replica, reads, handshake, now),
        restore(replica, random),
        read_rounds(replica, reads, random),
        front_ends(replica, brakes.brakes(), random),
        started(now.monotonic) {
    replica.maintenance = &maintenance;
    replica.read_rounds = &read_rounds;
    replica.front_ends = &front_ends;
    replica.past_reads = &past_reads;
    replica.operator_questions = &operator_questions;
    replica.load_questions = &load_questions;
  }

  bool serving() const { return replica.service != nullptr; }
  bool serves_clients() const {
    return serving() && !replica.restore.open && (replica.options.leader_serves || !sequence.is_leading());
  }
  const char* why_not_served() const {
    if (!serving()) return "it has no leader";
    return replica.restore.open ? kRestoringRemark : "it leads, and leaderServes=no";
  }

  bool frame(ClientConnection& connection, std::string_view bytes, Now now) {
    if (connection.stage == Stage::closing) return true;
    if (draining || connection.stage == Stage::joining) return false;
    if (!serves_clients()) {
      replica.tell_refused(ClientRefused::Why::not_serving, why_not_served(), connection);
      return false;
    }
    ++connection.counters.received;
    ++replica.counters.received;
    return connection.stage == Stage::fresh ? handshake.connect(connection, bytes, now)
                                            : brakes.request(connection, bytes, now);
  }

  void tick(Now now) {
    ticked = now.monotonic;
    replica.engine.tick(now);
    replica.observation.tick(now);
    if (!draining) sequence.tick(now);
    if (!draining) maintenance.tick(now.monotonic);
    front_ends.tick(now);
  }

  zab::Ready step(Now now, std::vector<zab::MembershipChanged>& configs) {
    zab::Ready all;
    do {
      work_off(now, configs, all);
    } while (!sequence.is_pausing() && (throttle.let_go(now) || brakes.resume(now) || restore.work(now)));
    front_ends.work(now);
    work_off(now, configs, all);
    return all;
  }

  zab::Ready next_ready(Now now) {
    front_ends.flush(now);
    read_rounds.ask(now);
    return replica.engine.take_ready();
  }

  void work_off(Now now, std::vector<zab::MembershipChanged>& configs, zab::Ready& all) {
    // Applying may propose again (requests that were held back), so until there is nothing more.
    for (zab::Ready ready = next_ready(now); !ready.empty(); ready = next_ready(now)) {
      for (size_t i = 0; i < ready.sequence.size(); ++i) {
        if (i % znode::Tree::kPrefetchedPaths == 0) sequence.prefetch(std::span(ready.sequence).subspan(i));
        // Let go of one by one: a recovered tail may be as large as everything else in memory.
        const zab::SequenceItem taken = std::exchange(ready.sequence[i], {});
        sequence.work_off(taken, now);
        front_ends.follow(taken, now);
        if (const auto* changed = std::get_if<zab::MembershipChanged>(&taken)) configs.push_back(*changed);
      }
      if (!ready.sequence.empty() && serving()) replica.service->resume_proposals(now);
      append(all, std::move(ready));
    }
  }

  // Writes go to the log together, so the last one tells of all.
  void note_writes(const zab::Ready& ready, Now now) {
    const auto last = std::ranges::find_if(ready.disk.rbegin(), ready.disk.rend(), [](const auto& work) {
      return std::holds_alternative<store::Append>(work);
    });
    insight::WriteTimes& times = replica.observation.write_times();
    times.forget(ready.committed);
    if (last == ready.disk.rend()) return;
    const auto& append = std::get<store::Append>(*last);
    times.logged(append.zxid, append.seq, now.monotonic);
  }

  bool nothing_outstanding() const {
    return (!serving() || replica.service->idle()) && replica.engine.outstanding() == 0 &&
           throttle.held() == 0 && !brakes.is_holding() && !restore.busy() && front_ends.is_idle();
  }
};

Replica::Replica(const ReplicaOptions& options, std::unique_ptr<znode::State> state,
                 const store::Recovered& recovered, Random random, Now now)
    : impl_(std::make_unique<Impl>(options, std::move(state), recovered, random, now)) {
  impl_->replica.engine.tick(now);
}

Replica::~Replica() = default;

void Replica::attach(FrontEndId id, FrontEnd& front_end) {
  impl_->front_ends.attach(id, front_end);
}

void Replica::client_connected(ConnectionId connection, std::string_view address, Now now) {
  impl_->replica.clients.add(connection, address, now.wall);
}

void Replica::client_certified(ConnectionId connection, std::string_view subject) {
  if (ClientConnection* found = impl_->replica.clients.find(connection)) {
    add_identities(*found, znode::certificate_identities(subject, impl_->replica.state->options()));
  }
}

bool Replica::client_frame(ConnectionId connection, std::string_view frame, Now now) {
  ClientConnection* found = impl_->replica.clients.find(connection);
  if (!found) return true;  // its close is on the way
  if (impl_->frame(*found, frame, now)) return true;
  impl_->replica.clients.close(*found);
  return false;
}

void Replica::client_disconnected(ConnectionId connection, Now now) {
  if (ClientConnection* found = impl_->replica.clients.find(connection)) {
    impl_->brakes.disconnected(*found, now);
    impl_->replica.large_answers.connection_lost(found->session, connection, now.monotonic);
    impl_->throttle.disconnected(*found, now);
  }
  impl_->replica.clients.drop(connection);
}

void Replica::prefetch_client(ConnectionId connection) const {
  impl_->replica.clients.prefetch(connection);
}

void Replica::client_worked(ConnectionId connection, int64_t spent_ns) {
  Observation& observation = impl_->replica.observation;
  if (!observation.wants_turn(spent_ns, impl_->replica.counters.received)) return;
  if (ClientConnection* found = impl_->replica.clients.find(connection)) observation.worked(*found, spent_ns);
}

void Replica::client_was_slow(ConnectionId connection, int64_t waited_ms) {
  if (ClientConnection* found = impl_->replica.clients.find(connection))
    impl_->replica.observation.taken_late(*found, waited_ms);
}

bool Replica::has_room(int64_t bytes) const {
  return impl_->replica.large_requests.has_room(bytes);
}

bool Replica::throttled(ConnectionId connection) const {
  const ClientConnection* found = impl_->replica.clients.find(connection);
  if (!found || impl_->draining || !impl_->serving()) return true;
  if (found->stage == Stage::joining || found->stage == Stage::closing || found->is_leaving) return true;
  if (found->output.size() > kMostHeldBytes || BrakeQueue::is_full(*found)) return true;
  if (is_occupied(*found) || has_asked_enough(*found, impl_->replica.options.limits)) return true;
  const auto held = static_cast<int64_t>(impl_->throttle.held());
  return found->counted > 0 && std::max(impl_->replica.counters.outstanding, held) >
                                   impl_->replica.options.global_outstanding_limit;
}

bool Replica::is_rate_limited(ConnectionId connection) const {
  const ClientConnection* found = impl_->replica.clients.find(connection);
  return found != nullptr && (found->braked > 0 || impl_->brakes.is_kept_waiting(*found, impl_->ticked));
}

void Replica::client_backlog(ConnectionId connection, bool heard, bool remains, Now now) {
  if (ClientConnection* found = impl_->replica.clients.find(connection))
    impl_->brakes.backlog(*found, heard, remains, now);
}

void Replica::tick(Now now) {
  impl_->tick(now);
}
void Replica::persisted(DiskSeq seq, Now now) {
  impl_->replica.observation.write_times().persisted(seq, now.monotonic);
  impl_->replica.engine.persisted(seq);
}
void Replica::past_answered(const history::Response& answer, Now now) {
  impl_->past_reads.answered(answer, now.monotonic);
}
uint64_t Replica::ask_servers(std::string_view parameters) {
  return impl_->load_questions.ask(parameters);
}
void Replica::admin_reply(const AdminReply& reply, Now now) {
  if (reply.ticket.query != 0) return impl_->load_questions.answer(reply.ticket.query, reply.body);
  impl_->operator_questions.reply(reply, now.monotonic);
}
void Replica::note_memory(int64_t resident_bytes) {
  const int64_t limit = impl_->replica.options.limits.memory_bytes;
  impl_->replica.short_of_memory = limit > 0 && resident_bytes > limit / 100 * 85;
}
void Replica::cut_delta() {
  impl_->replica.deltas.cut();
}
zab::Engine& Replica::engine() {
  return impl_->replica.engine;
}

bool Replica::restore(std::unique_ptr<znode::State> snapshot, Zxid newest, RestoreOptions options) {
  if (impl_->restore.busy()) return false;
  impl_->restore.begin(std::move(snapshot), newest, std::move(options));
  return true;
}
bool Replica::wants_turn() const {
  return impl_->restore.wants_turn() || impl_->front_ends.has_work();
}

HostWork Replica::take_ready(Now now) {
  // What it may do alone it may for a short time only (Engine::oracle_says).
  if (impl_->replica.engine.configs().sole()) impl_->replica.engine.tick(now);
  impl_->past_reads.observe(now);
  HostWork ready;
  ready.peers = impl_->step(now, ready.configs);
  impl_->note_writes(ready.peers, now);
  ready.clients = impl_->sequence.take_outputs(now);
  if (impl_->draining && impl_->nothing_outstanding()) impl_->replica.deltas.flush();
  const auto ends_snapshot = [](const store::LogWork& work) {
    return std::holds_alternative<store::SnapshotEnd>(work);
  };
  ready.deltas = impl_->replica.deltas.take(std::ranges::any_of(ready.peers.disk, ends_snapshot));
  if (impl_->replica.recorder) {
    if (!ready.deltas.empty()) impl_->replica.recorder->cut();
    ready.history = impl_->replica.recorder->take();
    ready.questions = impl_->past_reads.take();
  }
  ready.admin_requests = impl_->operator_questions.take();
  for (AdminRequest& request : impl_->load_questions.take_questions())
    ready.admin_requests.push_back(std::move(request));
  ready.admin_replies = impl_->load_questions.take_answers();
  ready.remarks = std::exchange(impl_->replica.remarks, {});
  if (impl_->replica.audit) ready.audit = impl_->replica.audit->take();
  ready.restored = impl_->restore.take_outcome();
  return ready;
}

void Replica::adjust(const ReplicaOptions& options, Now now) {
  ReplicaOptions& own = impl_->replica.options;
  own.limits = options.limits;
  own.global_outstanding_limit = options.global_outstanding_limit;
  own.request_throttle = options.request_throttle;
  own.connection_throttle = options.connection_throttle;
  own.min_session_timeout_ms = options.min_session_timeout_ms;
  own.max_session_timeout_ms = options.max_session_timeout_ms;
  if (own.access.sasl && options.access.sasl) own.access.sasl->passwords = options.access.sasl->passwords;
  impl_->replica.auth_failures.set_most(options.limits.auth_failures);
  impl_->handshake.adjust(now.monotonic);
}

void Replica::drain(Now now) {
  impl_->brakes.release(now);
  impl_->draining = true;
  impl_->sequence.shut_down();
  impl_->hands_over = impl_->sequence.is_leading() && impl_->replica.membership.members.size() > 1;
  if (impl_->hands_over) impl_->replica.engine.stop_leading();
}

bool Replica::idle() const {
  const bool still_leads = impl_->hands_over && impl_->serving();
  return impl_->nothing_outstanding() && !impl_->replica.clients.anything_due() && !still_leads;
}

bool Replica::is_letting_go() const {
  return !impl_->draining && impl_->maintenance.is_letting_go();
}
std::vector<Departure> Replica::departures(Now now) {
  return impl_->maintenance.departures(now.monotonic);
}
void Replica::departed(const Departure& departure) {
  impl_->maintenance.departed(departure);
}

insight::Brakes& Replica::brakes() {
  return impl_->brakes.brakes();
}
bool Replica::is_braking() const {
  return impl_->brakes.is_holding();
}
void Replica::let_braked_go(Now now) {
  impl_->brakes.let_go(now);
}

bool Replica::may_serve_soon(Now now) const {
  return !impl_->draining && impl_->sequence.may_serve_soon(now);
}

bool Replica::serving() const {
  return impl_->serving();
}

ServerStatus Replica::status(Now now) const {
  ServerStatus status = report_server(impl_->replica);
  status.serving = impl_->serves_clients();
  status.uptime_ms = now.monotonic.ms() - impl_->started.ms();
  status.drained = impl_->maintenance.is_drained();
  if (status.leader && impl_->sequence.is_leading()) {
    for (LeaderStatus::Peer& peer : status.leader->peers) {
      if (!peer.behind) peer.behind = impl_->sequence.leader().behind(ServerId{peer.server}, now.monotonic);
    }
  }
  return status;
}

std::vector<ConnectionStatus> Replica::connections() const {
  return report_connections(impl_->replica);
}
DumpStatus Replica::dump(Now now) const {
  const Sequence& sequence = impl_->sequence;
  return report_dump(impl_->replica, sequence.is_leading() ? &sequence.leader().sessions() : nullptr, now);
}
WatchCounts Replica::watch_counts() const {
  return report_watch_counts(impl_->replica);
}

WatchList Replica::watches() const {
  WatchList list;
  watches(0, SIZE_MAX, list);
  return list;
}

size_t Replica::watches(size_t first, size_t paths, WatchList& list) const {
  return report_watches(impl_->replica, first, paths, list);
}

DigestStatus Replica::digests() const {
  return report_digests(impl_->replica);
}

HistoryStatus Replica::history() const {
  return report_history(impl_->replica);
}

insight::Samples Replica::load(int64_t window_ms, Now now) const {
  return impl_->replica.observation.samples(window_ms, now.monotonic);
}
const insight::SlowRequests& Replica::slow_requests() const {
  return impl_->replica.observation.slow();
}

void Replica::reset_connection_stats() {
  impl_->replica.clients.for_each([](ClientConnection& connection) { connection.counters = {}; });
}

void Replica::reset_server_stats() {
  const int64_t outstanding = impl_->replica.counters.outstanding;
  impl_->replica.counters = {};
  impl_->replica.counters.outstanding = outstanding;
  impl_->replica.notifier.forget_told();
}

const znode::State& Replica::state() const {
  return *impl_->replica.state;
}

}  // namespace paddock::replica
