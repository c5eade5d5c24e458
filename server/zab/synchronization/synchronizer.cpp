#include "server/zab/synchronization/synchronizer.h"

#include <fmt/format.h>

#include <algorithm>

namespace paddock::zab {

void Synchronizer::begin(Progress& learner, Zxid tail_end) {
  const CommitCache& cache = parts_.memory.verified_cache();
  const auto& tail = parts_.memory.tail();
  std::vector<LogEntry> entries(cache.entries().begin(), cache.entries().end());
  entries.insert(entries.end(), tail.begin(), std::ranges::upper_bound(tail, tail_end, {}, &LogEntry::zxid));
  KnownLog known{cache.before(), {}, complete_epochs_, parts_.identity.next_lineage().marks};
  for (const LogEntry& entry : entries) known.entries.push_back(entry.zxid);

  const SyncSender::Receiver receiver{learner.link(), learner.features().is_paddock,
                                      parts_.context.options.max_txn_bytes};
  const SyncPlan plan = (receiver.is_paddock ? plan_sync : plan_apache_sync)(known, learner.position());
  learner.begin_sync(std::make_unique<SyncSender>(parts_.memory, parts_.out, receiver, plan, known.before,
                                                  std::move(entries)));
  const SyncSender::Outcome outcome = learner.sync()->resume();
  ++(learner.sync()->sends_snapshot() ? parts_.counters.snap_syncs : parts_.counters.diff_syncs);
  if (outcome != SyncSender::Outcome::running || !close_if_over_limit(learner)) conclude(learner, outcome);
}

bool Synchronizer::close_if_over_limit(Progress& learner) {
  const EngineOptions& options = parts_.context.options;
  const bool is_snapshot = learner.sync()->sends_snapshot();
  const auto is_alike = [&](const Progress& each) {
    return each.sync() && each.sync()->sends_snapshot() == is_snapshot;
  };
  const size_t limit = is_snapshot ? options.snapshot_syncs : options.diff_syncs;
  if (!learner.is_observer() || parts_.learners.servers(is_alike).size() <= limit) return false;
  parts_.learners.close(learner, is_snapshot ? "the limit leader.maxConcurrentSnapSyncs is reached"
                                             : "the limit leader.maxConcurrentDiffSyncs is reached");
  return true;
}

Progress* Synchronizer::find(const std::function<bool(const SyncSender&)>& matches) {
  const auto found =
      parts_.learners.select([&](const Progress& each) { return each.sync() && matches(*each.sync()); });
  return found.empty() ? nullptr : found.back();
}

void Synchronizer::link_drained(LinkId link) {
  Progress* const learner = parts_.learners.find(link);
  if (learner != nullptr && learner->sync() != nullptr) proceed(*learner, learner->sync()->resume());
}

void Synchronizer::history_fetched(const store::HistoryFetched& history) {
  Progress* const learner = find([&](const SyncSender& sync) { return sync.awaits_log(history.id); });
  if (learner == nullptr) return;
  const bool sent_snapshot = learner->sync()->sends_snapshot();
  const SyncSender::Outcome outcome = learner->sync()->take_log(history);
  // The plan falls back to a snapshot if the log does not reach back far enough.
  if (!sent_snapshot && learner->sync()->sends_snapshot() && close_if_over_limit(*learner)) return;
  proceed(*learner, outcome);
}

void Synchronizer::snapshot_piece(const store::SnapshotPiece& piece) {
  Progress* const learner = find([&](const SyncSender& sync) { return sync.awaits_snapshot(piece.id); });
  if (learner == nullptr) return;
  if (parts_.context.is_state_suspect)
    return parts_.learners.close(*learner, "it needs a snapshot, and this server's own data may be wrong");
  if (piece.failed) return parts_.learners.close(*learner, "the checkpoint is corrupt and is being repaired");
  proceed(*learner, learner->sync()->take_snapshot(piece));
}

void Synchronizer::snapshots_progressed() {
  parts_.learners.for_each([this](Progress& learner) {
    if (learner.sync() == nullptr || !learner.sync()->awaits_snapshot()) return;
    proceed(learner, SyncSender::Outcome::running);
    // Apache ZooKeeper exits on a PING before SNAP, and after SNAP any learner would take it for data.
    if (learner.features().is_paddock && !learner.sync()->is_opened())
      parts_.learners.send(learner, encode_packet(PacketType::ping, parts_.memory.last_committed()));
  });
}

void Synchronizer::proceed(Progress& learner, SyncSender::Outcome outcome) {
  last_progress_ = parts_.context.now;
  conclude(learner, outcome);
}

void Synchronizer::conclude(Progress& learner, SyncSender::Outcome outcome) {
  learner.note_heard(parts_.context.now);
  if (outcome == SyncSender::Outcome::finished) send_new_leader(learner);
  if (outcome != SyncSender::Outcome::impossible) return;
  parts_.learners.close(
      learner, fmt::format("the log after zxid {:#x} was purged before it could be sent, or is corrupt",
                           learner.sync()->sent().value));
}

// The learner uses this configuration from UPTODATE on. One that is proposed within the epoch must not be
// sent here, although Apache leaders do that. It follows UPTODATE as a proposal.
void Synchronizer::send_new_leader(Progress& learner) {
  learner.end_sync();
  const Zxid epoch_start = Zxid::of(epoch_, 0);
  const Configs& configs = parts_.context.configs;
  const Membership& config =
      configs.proposed().version <= epoch_start.value ? configs.proposed() : configs.committed();
  parts_.learners.send(learner, encode_packet(PacketType::new_leader, epoch_start, config.to_text()));
}

}  // namespace paddock::zab
