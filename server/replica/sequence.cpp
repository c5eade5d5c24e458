#include "server/replica/sequence.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <variant>

#include "protocol/base/check.h"
#include "protocol/jute/reader.h"
#include "protocol/quorum/records.h"
#include "protocol/txn/txn.h"
#include "server/replica/clients/maintenance.h"
#include "server/replica/roles/load_questions.h"

namespace paddock::replica {

using quorum::PacketType;

namespace {

// The path with which most transactions and forwarded requests begin. For other records the result is empty
// or arbitrary, which only wastes a prefetch.
std::string_view likely_path(const zab::SequenceItem& item) {
  constexpr size_t kForwardedHeadBytes = 16;
  constexpr int32_t kMaxPathBytes = 512;
  std::string_view record;
  if (const auto* committed = std::get_if<zab::Committed>(&item)) {
    record = committed->txn.view();
    record.remove_prefix(std::min(record.size(), txn::kHeaderBytes));
  } else if (const auto* packet = std::get_if<zab::FromLearner>(&item)) {
    record = packet->data.view();
    record.remove_prefix(std::min(record.size(), kForwardedHeadBytes));
  }
  return jute::Reader(record, kMaxPathBytes).read_buffer().view();
}

bool is_of_load(PacketType type) {
  return type == PacketType::ask_load || type == PacketType::tell_load;
}

}  // namespace

Sequence::Sequence(ReplicaState& replica, ReadPath& reads, ConnectHandshake& handshake, Now now)
    : replica_(replica),
      handshake_(handshake),
      leader_change_(replica, handshake),
      commits_(replica, reads, handshake, leader_change_),
      leader_(replica),
      learner_(replica.engine),
      readers_(replica, handshake),
      last_served_(now.monotonic) {
  set_config_node(now.wall);
}

void Sequence::tick(Now now) {
  if (replica_.local_sessions) expire_local(now);
  if (leader_change_.has_timed_out(now)) stop_serving(LeaderChange::kNoLeader);
  leader_change_.tick(now);
  if (!replica_.service && !is_pausing() && readers_.may_begin(last_served_, now)) {
    replica_.state->settle_children();
    replica_.service = &readers_;
  }
  if (!replica_.service) return;
  last_served_ = now.monotonic;
  replica_.service->tick(now);
}

bool Sequence::may_serve_soon(Now now) const {
  return !replica_.service && now.monotonic < last_served_.plus_ms(kElectionMs);
}

void Sequence::shut_down() {
  shuts_down_ = true;
  if (is_pausing()) stop_serving("this server is shutting down");
}

void Sequence::expire_local(Now now) {
  while (const auto silent = replica_.local_sessions->expire_one(now)) {
    replica_.note_expired(*silent);
    if (ClientConnection* connection = replica_.clients.serving(*silent)) replica_.clients.close(*connection);
  }
}

void Sequence::prefetch(std::span<const zab::SequenceItem> items) const {
  std::array<std::string_view, znode::Tree::kPrefetchedPaths> paths;
  size_t count = 0;
  for (const zab::SequenceItem& item : items.first(std::min(items.size(), paths.size()))) {
    if (const std::string_view path = likely_path(item); !path.empty()) paths[count++] = path;
  }
  if (count > 1) replica_.state->tree().prefetch(std::span(paths).first(count));
}

void Sequence::work_off(const zab::SequenceItem& item, Now now) {
  std::visit([&](const auto& kind) { take(kind, now); }, item);
}

// Behind the first delta's beginning: the checkpoint must learn of it.
void Sequence::set_config_node(WallTime now) {
  if (replica_.options.standalone) return;
  const std::string text = replica_.membership.to_text();
  if (replica_.options.engine.reconfig_enabled) {
    const std::string known = replica_.state->config_text();
    if (known == text || zab::version_in(known) > replica_.membership.version) return;
  }
  replica_.state->set_config_node(text, replica_.membership.version, now);
}

void Sequence::take(const zab::Committed& decided, Now now) {
  if (own_tree_ == OwnTree::reloading) return incoming_->state().apply(*txn::decode_txn(decided.txn.view()));
  if (commits_.committed(decided, now)) return;
  readers_.doubt_state(true);
  stop_serving("this server's tree differs from the leader's");
}

void Sequence::take(const zab::Serving& begin, Now now) {
  if (replica_.service == &readers_) stop_serving("this server leaves read-only mode");
  const bool is_new_role = replica_.service == nullptr;  // an epoch can also begin within a role
  replica_.deltas.flush();
  replica_.state->advance_to(begin.epoch_start);
  replica_.state->caught_up();
  replica_.syncs_are_proof = begin.syncs_are_proof;
  if (replica_.options.linearizable_reads && !begin.syncs_are_proof)
    replica_.remarks.push_back(ReadsByTransactions{replica_.engine.leader()});
  if (replica_.recorder) replica_.recorder->begin(replica_.state->last_applied(), now.wall);
  const bool leads = begin.role == zab::Role::leading;
  if (leads) {
    if (!is_leading()) leader_.start(now);
    replica_.service = &leader_;
    leader_.resume_proposals(now);
  } else {
    replica_.service = &learner_;
  }
  if (replica_.maintenance) replica_.maintenance->role_began();
  if (leads && !replica_.options.leader_serves) {
    leader_change_.abort("this server has become the leader, and leaderServes=no");
    replica_.clients.close_served();
  }
  const bool is_new_leader = leader_change_.finish(begin, now);
  if (is_new_role) gate_.service_began(!leads, is_new_leader, now);
}

void Sequence::take(const zab::StoppedServing& end, Now now) {
  const bool was_serving = replica_.service && !replica_.service->is_read_only();
  const bool may_pause = end.for_a_moment || replica_.options.keeps_clients();
  if (was_serving) gate_.service_ended();
  if (was_serving && may_pause && !shuts_down_) return pause(end.for_a_moment, now);
  stop_serving("this server has lost the new leader");
}

void Sequence::pause(bool is_transfer, Now now) {
  leader_change_.begin(is_transfer, now);
  replica_.service->stop();
  replica_.service = nullptr;
  ++replica_.services_ended;
}

void Sequence::stop_serving(const char* reason) {
  leader_change_.abort(reason);
  replica_.clients.close_served();
  if (replica_.service) replica_.service->stop();
  replica_.service = nullptr;
  ++replica_.services_ended;
  if (replica_.local_sessions) replica_.local_sessions->clear();
  if (replica_.audit) replica_.audit->forget();
}

// --- Another state

void Sequence::take(const zab::StateBegin& begin, Now) {
  // What the clients know of the state and watch in it belongs to the old one.
  if (is_pausing()) stop_serving("this server catches up by a snapshot");
  replica_.deltas.suspend();
  incoming_ = std::make_unique<IncomingState>(replica_.state->options(), begin.zxid);
  incoming_bytes_ = 0;
}

void Sequence::take(const zab::StatePiece& piece, Now now) {
  if (!incoming_) return;  // an earlier piece was refused
  incoming_bytes_ += piece.bytes.size();
  // In read-only mode, clients need the old tree until the new one is complete.
  const bool is_large = incoming_bytes_ > 8 * replica_.options.engine.sync_buffer_bytes;
  if (is_large && own_tree_ == OwnTree::present && !replica_.options.read_only_mode) drop_tree();
  const Status fed = incoming_->feed(piece.bytes.view(), piece.last);
  if (fed.ok()) return;
  PADDOCK_CHECK(own_tree_ != OwnTree::reloading, "the checkpoint cannot be read: {}", fed.fault().message);
  incoming_.reset();
  replica_.engine.state_refused(now);
}

// A server that catches up by a snapshot would otherwise need memory for two trees.
void Sequence::drop_tree() {
  znode::State empty(replica_.state->options());
  empty.advance_to(replica_.state->last_applied());
  replica_.state->swap(empty);
  replica_.child_lists.clear();
  own_tree_ = OwnTree::dropped;
}

// The checkpoint and the change history continue, because this is the state that they had.
void Sequence::finish_reload(Now now) {
  incoming_->state().advance_to(replica_.state->last_applied());
  replica_.state->swap(incoming_->state());
  incoming_.reset();
  replica_.deltas.restart();
  set_config_node(now.wall);
}

// Nobody is served meanwhile, so no connection, watch or transaction under way refers to what the old one
// was.
void Sequence::take(const zab::StateReplaced& replaced, Now now) {
  if (std::exchange(own_tree_, OwnTree::present) == OwnTree::reloading) return finish_reload(now);
  if (replica_.service == &readers_) stop_serving("this server leaves read-only mode");
  PADDOCK_CHECK(incoming_ && !replica_.service, "the state at zxid {:#x} replaces the old one, {}",
                replaced.zxid.value, incoming_ ? "which is being served" : "and was refused");
  readers_.doubt_state(false);
  replica_.state->swap(incoming_->state());
  replica_.last_write_ms = 0;
  replica_.restore.open = replica_.state->has_session(kRestoring);
  replica_.child_lists.clear();
  if (replica_.recorder) replica_.recorder->end();
  incoming_.reset();
  replica_.deltas.restart();
  replica_.engine.adopt_config(replica_.state->config_text());
  set_config_node(now.wall);
}

void Sequence::take(const zab::StateAbandoned&, Now) {
  incoming_.reset();
  if (own_tree_ == OwnTree::present) return replica_.deltas.resume();
  own_tree_ = OwnTree::reloading;
  replica_.engine.reload_state();
}

// --- Peers

void Sequence::take(const zab::FromLearner& packet, Now now) {
  if (is_of_load(packet.type)) return replica_.load_questions->take(packet.link, packet.type, packet.data);
  if (packet.type == PacketType::revalidate && is_leading()) ++replica_.counters.learner_revalidates;
  if (is_leading()) return leader_.from_learner(packet, now);
  // What comes in the batch that ends the service is lost with it.
  if (replica_.service == &learner_) learner_.from_observer(packet, now);
}

void Sequence::take(const zab::SyncPoint& point, Now now) {
  const WritePipeline::Sync sync = leader_.synced(point.id, now);
  commits_.synced(sync.connection, sync.answer, now);
}

void Sequence::take(const zab::FromLeader& packet, Now now) {
  if (is_of_load(packet.type)) return replica_.load_questions->take(std::nullopt, packet.type, packet.data);
  if (replica_.service != &learner_) return;
  if (packet.type == PacketType::revalidate) return session_resumed(packet.data);
  if (packet.type == PacketType::leave && replica_.maintenance)
    replica_.maintenance->leader_said(packet.data);
  if (packet.type != PacketType::sync) return;
  const ConnectionId asked_by = learner_.synced();
  if (asked_by == kSessionRenewal) return gate_.renewal_confirmed();
  commits_.synced(asked_by, packet.data.view(), now);
}

void Sequence::session_resumed(const Bytes& answer) {
  const LearnerService::Revalidated revalidated = learner_.revalidated(answer);
  ClientConnection* connection = replica_.clients.find(revalidated.connection);
  if (!connection || connection->stage != ClientConnection::Stage::joining) return;
  handshake_.session_resumed(*connection, revalidated.valid);
}

void Sequence::take(const zab::LeaderPing& ping, Now now) {
  learner_.answer_ping(ping.zxid);
  if (replica_.service == &learner_) gate_.touches_reported(now);
}

// The first version of a configuration, and one that was learnt from others, come without a transaction.
void Sequence::take(const zab::MembershipChanged& changed, Now now) {
  if (!changed.committed) return;
  replica_.membership = changed.membership;
  set_config_node(now.wall);
}

void Sequence::take(const zab::MembershipUnreadable& unreadable, Now) {
  replica_.remarks.push_back(UnreadableMembers{unreadable.why});
}

}  // namespace paddock::replica
