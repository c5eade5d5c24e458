#include "server/replica/state_machine.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/membership/membership_lines.h"
#include "server/zab/identity/lineage.h"
#include "server/zab/membership/stored_configs.h"
#include "znode/last_change.h"

namespace paddock::replica {
namespace {

// Every later start must apply what a learner logs, so an unreadable transaction is refused before that.
Status check_txn(Zxid zxid, std::string_view bytes) {
  const auto txn = txn::decode_txn(bytes);
  if (!txn.ok()) {
    return make_fault("the leader sent a transaction {:#x} that cannot be read: {}", zxid.value,
                      txn.fault().message);
  }
  if (txn->header.zxid == zxid.value) return ok_status();
  return make_fault("the leader sent a transaction {:#x} whose header has zxid {:#x}", zxid.value,
                    txn->header.zxid);
}

}  // namespace

zab::EngineOptions engine_options(const ReplicaOptions& options, const znode::State& state,
                                  const store::Recovered& recovered) {
  zab::EngineOptions engine = options.engine;
  engine.check_txn = check_txn;
  const std::string text = state.config_text();
  if (engine.reconfig_enabled)
    engine.foreign_config = zab::examine_stored_configs(engine.membership, text, recovered).foreign;
  if (engine.foreign_config) {
    engine.previous_voters = zab::without_addresses(*engine.foreign_config);
    return engine;
  }
  // A standalone server leaves /zookeeper/config empty. So did ZooKeeper's ensembles before 3.5, but only a
  // standalone ZooKeeper writes in epoch 0.
  if (text.empty()) {
    // An interrupted first synchronization can also leave it empty, with only a part of the leader's log.
    const bool was_joining = recovered.epochs.current == 0 && recovered.epochs.accepted > 0;
    const bool stood_alone =
        (!recovered.from_zookeeper && !was_joining) || recovered.last_logged.epoch() == 0;
    if (stood_alone && !engine.previous_voters) engine.previous_voters.emplace();
    return engine;
  }
  auto known = zab::parse_membership(text);
  // A server that is stopped before its first epoch has only copied the node from its files.
  const bool is_new =
      recovered.epochs.current == 0 && recovered.last_logged == Zxid{} && recovered.damage.empty();
  if (known) engine.previous_voters = is_new ? zab::Membership{} : zab::without_addresses(*known);
  // The state may have a committed configuration that is newer than the files.
  if (engine.reconfig_enabled && zab::version_in(text) > engine.membership.version) {
    if (!known) engine.unreadable_members = known.fault();
    // A super user may have written anything.
    if (known && !known->members.empty()) engine.membership = std::move(*known);
  }
  return engine;
}

StateMachine::StateMachine(const ReplicaOptions& options, zab::Engine& engine,
                           std::unique_ptr<znode::State> state, WallTime now)
    : options_(options), engine_(engine), state_(std::move(state)), deltas_(*state_, options.delta_bytes) {
  if (options.history) recorder_.emplace(options.history->kept);
  set_membership(engine.status().configs().committed(), now);
}

int64_t StateMachine::last_write_ms() {
  if (last_write_ms_ == 0) last_write_ms_ = znode::last_change_ms(state_->tree());
  return last_write_ms_;
}

znode::ApplyResult& StateMachine::apply(const txn::Txn& txn, const history::LocalAuthor& author,
                                        znode::Watches& watches, znode::WatchSink& events) {
  state_->apply(txn, watches, events, result_, recorder_ ? recorder_->before(txn, *state_, author) : nullptr);
  last_write_ms_ = txn.header.time_ms;
  // Clients that track the configuration must not be sent to the machines from which this log was copied.
  if (txn.header.type == static_cast<int32_t>(client::OpCode::reconfig)) {
    const auto replayed = zab::parse_membership(state_->config_text());
    if (replayed && zab::have_disjoint_addresses(membership_, *replayed))
      set_config_node(WallTime{txn.header.time_ms});
  }
  return result_;
}

void StateMachine::begin_epoch(Zxid start, WallTime now) {
  deltas_.begin_epoch(start);
  state_->advance_to(start);
  if (recorder_ && has_tree()) recorder_->begin(state_->last_applied(), now);
}

void StateMachine::set_membership(const zab::Membership& membership, WallTime now) {
  if (options_.standalone) return;
  membership_ = membership;
  set_config_node(now);
}

// Call it while the deltas record changes, so that the checkpoint gets the node.
void StateMachine::set_config_node(WallTime now) {
  if (options_.standalone) return;
  const std::string text = membership_.to_text();
  if (options_.engine.reconfig_enabled) {
    const std::string known = state_->config_text();
    // An Apache leader may write the lines in another order, and all replicas must keep its text.
    const auto stored = zab::parse_membership(known);
    if ((stored && stored->to_text() == text) || zab::version_in(known) > membership_.version) return;
    // The next start would take the foreign configurations in the log for successors of this one.
    if (engine_.status().configs().ignored_version() > membership_.version) return;
  }
  state_->set_config_node(text, membership_.version, now);
}

// --- Snapshots

void StateMachine::begin_snapshot(const zab::StateBegin& begin) {
  const Zxid zxid = begin.zxid;
  is_reloading_ = is_reloading_ || begin.is_reload;
  deltas_.suspend();
  incoming_ = std::make_unique<IncomingState>(state_->options(), zxid);
  incoming_bytes_ = 0;
  incoming_zxid_ = zxid;
  recent_changes_ = {};
  if (state_->is_corrupt()) return;  // it proves nothing about the snapshot
  recent_changes_ = {state_->tree(), std::min(engine_.status().known_committed(), state_->last_applied())};
}

void StateMachine::feed_snapshot(const zab::StatePiece& piece, Now now) {
  if (!incoming_) return;  // an earlier piece was refused
  incoming_bytes_ += piece.bytes.size();
  // Dropping the old tree saves the memory for two. In read-only mode, clients need it until the end.
  const bool is_large = incoming_bytes_ > 8 * options_.engine.sync_buffer_bytes;
  if (is_large && own_tree_ == OwnTree::present && !options_.read_only_mode) {
    znode::State empty(state_->options());
    empty.advance_to(state_->last_applied());
    state_->swap(empty);
    own_tree_ = OwnTree::dropped;
  }
  const Status fed = incoming_->feed(piece.bytes.view(), piece.last);
  if (fed.ok() && piece.last) compare_snapshot();
  // The checkpoint may lack what the replay of the log changes.
  if (fed.ok() && piece.last && is_reloading_) incoming_->state().record_changes(true);
  if (fed.ok()) return;
  PADDOCK_CHECK(!is_reloading(), "the checkpoint cannot be read: {}", fed.fault().message);
  incoming_.reset();
  engine_.reject_snapshot(now);
}

void StateMachine::compare_snapshot() {
  const RecentChanges changes = std::exchange(recent_changes_, {});
  if (const auto absent = changes.absent_from(incoming_->state().tree(), incoming_zxid_))
    engine_.snapshot_lacks(*absent);
}

// After a reload, the checkpoint and the change history continue, because this is the state that they had.
void StateMachine::finish_snapshot(Zxid zxid, WallTime now) {
  PADDOCK_CHECK(incoming_ != nullptr, "the snapshot at zxid {:#x} was refused", zxid.value);
  const bool is_reload = std::exchange(is_reloading_, false);
  own_tree_ = OwnTree::present;
  if (is_reload) incoming_->state().advance_to(state_->last_applied());
  state_->swap(incoming_->state());
  incoming_.reset();
  deltas_.restart(is_reload);
  if (!is_reload) {
    last_write_ms_ = 0;
    if (recorder_) recorder_->end();
    engine_.adopt_config(state_->config_text());
  }
  set_config_node(now);
}

void StateMachine::abandon_snapshot() {
  incoming_.reset();
  if (own_tree_ != OwnTree::dropped) return deltas_.resume();
  is_reloading_ = true;
  engine_.reload_state();
}

void StateMachine::abandon_reload() {
  incoming_.reset();
  is_reloading_ = false;
  if (has_tree()) return;
  own_tree_ = OwnTree::lost;
  state_->report_corruption("the tree cannot be reloaded from this server's files");
  if (recorder_) recorder_->end();
}

}  // namespace paddock::replica
