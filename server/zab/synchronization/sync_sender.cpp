#include "server/zab/synchronization/sync_sender.h"

#include <utility>

#include "protocol/jute/codec.h"
#include "protocol/txn/txn.h"

namespace paddock::zab {
namespace {

constexpr size_t kPieceBytes = 1 << 20;

}  // namespace

SyncSender::SyncSender(MemoryLog& memory, Outgoing& out, const Receiver& receiver, const SyncPlan& plan,
                       Zxid before, std::vector<LogEntry> entries)
    : memory_(memory),
      out_(out),
      receiver_(receiver),
      before_(before),
      entries_(std::move(entries)),
      committed_(receiver.is_paddock ? jute::encoded(memory.last_committed().value) : std::string()),
      plan_(plan),
      sent_(plan.after) {}

SyncSender::Outcome SyncSender::run() {
  while (step_ != Step::done && !waits_for_disk_ && !waits_for_link_) {
    if (step_ == Step::open) {
      open();
    } else if (step_ == Step::snapshot) {
      read_snapshot();
    } else if (step_ == Step::disk) {
      read_log();
    } else {
      send_next_from_memory();
    }
  }
  return step_ == Step::done ? Outcome::finished : Outcome::running;
}

void SyncSender::open() {
  if (plan_.kind == SyncKind::snap) {
    pin_ = out_.open_snapshot();
    step_ = Step::snapshot;
  } else if (plan_.from_disk) {
    step_ = Step::disk;
  } else {
    send_opening(plan_.kind == SyncKind::trunc ? PacketType::trunc : PacketType::diff, plan_.opening);
    step_ = Step::memory;
  }
}

void SyncSender::send_opening(PacketType type, Zxid zxid, const quorum::Buffer& data) {
  if (std::exchange(is_opened_, true)) return;
  out_.send(receiver_.link, encode_packet(type, zxid, data));
}

// The data of the COMMIT of `zxid`. With it, a learner can apply a long stream as it arrives.
std::string SyncSender::announce_commit_point(Zxid zxid) {
  const bool may_be_long = step_ == Step::disk || is_extended_;
  if (!receiver_.is_paddock || !may_be_long || zxid <= announced_) return {};
  announced_ = memory_.last_committed();
  return jute::encoded(announced_.value);
}

void SyncSender::send_entry(Zxid zxid, const Bytes& txn) {
  // Apache ZooKeeper, or an earlier release, may have logged a closeSession that no learner accepts.
  const bool fits = txn.size() <= receiver_.max_txn_bytes;
  const Bytes proposal =
      encode_packet(PacketType::proposal, zxid, fits ? txn.view() : txn::without_paths(txn.view()));
  const std::string point = announce_commit_point(zxid);
  const Bytes commit =
      encode_packet(PacketType::commit, zxid, point.empty() ? quorum::Buffer() : quorum::Buffer(point));
  count(proposal.size() + commit.size());
  out_.send(receiver_.link, proposal);
  out_.send(receiver_.link, commit);
  sent_ = zxid;
}

// After more than the low-water mark, LinkDrained is certain to follow. After less it is not, so only the
// response of the disk can resume the sender.
void SyncSender::count(size_t bytes) {
  burst_bytes_ += bytes;
  if (burst_bytes_ > kMaxLowWaterBytes) waits_for_link_ = true;
}

void SyncSender::send_next_from_memory() {
  while (next_entry_ < entries_.size() && entries_[next_entry_].zxid <= sent_) ++next_entry_;
  if (next_entry_ == entries_.size()) {
    if (sent_ < std::exchange(extended_to_, {})) return begin_next_round();
    step_ = Step::done;
    return release();
  }
  send_entry(entries_[next_entry_].zxid, entries_[next_entry_].txn);
}

// Continues with everything that has been committed meanwhile.
void SyncSender::begin_next_round() {
  const CommitCache& cache = memory_.verified_cache();
  before_ = cache.before();
  entries_.assign(cache.entries().begin(), cache.entries().end());
  next_entry_ = 0;
  is_extended_ = true;
  step_ = sent_ < before_ ? Step::disk : Step::memory;
}

// --- Reads from the disk

void SyncSender::read_snapshot() {
  waits_for_disk_ = true;
  out_.read_snapshot(pin_, true);
}

SyncSender::Outcome SyncSender::take_snapshot(const store::SnapshotPiece& piece) {
  waits_for_disk_ = false;
  burst_bytes_ = 0;
  send_opening(PacketType::snap, piece.zxid);
  sent_ = piece.zxid;
  count(piece.bytes.size());
  out_.send(SnapshotOut{receiver_.link, piece.bytes});
  if (piece.last) step_ = sent_ < before_ ? Step::disk : Step::memory;
  return run();
}

void SyncSender::read_log() {
  waits_for_disk_ = true;
  // The read ends at an entry if possible, because `before_` may be the start of an epoch.
  const Zxid until = entries_.empty() ? before_ : entries_.front().zxid;
  if (pin_ == 0) pin_ = out_.open_snapshot();
  log_read_ = out_.read_log(sent_, until, kPieceBytes, pin_);
}

SyncSender::Outcome SyncSender::take_log(const store::HistoryFetched& history) {
  waits_for_disk_ = false;
  burst_bytes_ = 0;
  // The log may end before the requested zxid only if that is the start of an epoch.
  const bool exhausted = history.records.empty() && !history.complete;
  const bool ends_at_start_of_epoch = entries_.empty() && before_.counter() == 0;
  if (!history.contiguous || (exhausted && !ends_at_start_of_epoch)) {
    if (is_opened_) return Outcome::impossible;
    plan_ = {};
    step_ = Step::open;
    release();
    return run();
  }
  if (plan_.kind == SyncKind::trunc) send_opening(PacketType::trunc, plan_.opening);
  send_opening(PacketType::diff, plan_.opening,
               committed_.empty() ? quorum::Buffer() : quorum::Buffer(committed_));
  for (const store::Append& record : history.records) {
    if (record.zxid > sent_) send_entry(record.zxid, record.txn);
  }
  if (history.complete || exhausted) step_ = Step::memory;
  return run();
}

SyncSender::Outcome SyncSender::resume() {
  waits_for_link_ = false;
  burst_bytes_ = 0;
  return run();
}

void SyncSender::release() {
  if (pin_ != 0) out_.release_snapshot(std::exchange(pin_, 0));
}

}  // namespace paddock::zab
