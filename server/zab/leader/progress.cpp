#include "server/zab/leader/progress.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::zab {

bool PingRecord::note_answer(Instant now) {
  if (answered_ == sent_) return false;
  times_.note_received(++answered_);
  recent_us_[answered_ % recent_us_.size()] = (now.ns - confirmed_at().ns) / 1000;
  if (answered_ == 1) recent_us_.fill(round_trip_us());
  round_trips_us_.add(round_trip_us());
  return true;
}

void AckRecord::note_acknowledged(Zxid zxid) {
  last_ = std::max(last_, zxid);
  if (!pending_ || zxid < pending_->oldest) return;
  if (zxid >= pending_->newest) return pending_.reset();
  pending_->oldest = pending_->newest;
  pending_->oldest_sent = pending_->newest_sent;
}

// `oldest` is exact only until the first ACK.
int64_t AckRecord::missing_count(Zxid last_proposed) const {
  if (!pending_) return 0;
  const Zxid known = last_ == Zxid{} ? Zxid{pending_->oldest.value - 1} : last_;
  return last_proposed.value - std::max(known, Zxid::of(last_proposed.epoch(), 0)).value;
}

void SendQueue::push(Zxid zxid, const Bytes& packet) {
  items_.push_back({zxid, packet});
  bytes_ += packet.size();
  bytes_since_trim_ += packet.size();
}

void SendQueue::trim(Zxid last) {
  std::erase_if(items_, [last](const Item& item) { return item.zxid <= last; });
  bytes_ = bytes_since_trim_ = 0;
  for (const Item& item : items_) bytes_ += item.packet.size();
}

std::deque<SendQueue::Item> SendQueue::take() {
  bytes_ = 0;
  return std::exchange(items_, {});
}

void Progress::advance(Stage from, Stage to) {
  PADDOCK_CHECK(stage_ == from, "server {} cannot go from stage {} to {}", server_.value,
                static_cast<int>(stage_), static_cast<int>(to));
  stage_ = to;
}

void Progress::join(ServerId server, bool is_observer, const PeerFeatures& features) {
  advance(Stage::connected, Stage::joined);
  server_ = server;
  is_observer_ = is_observer;
  features_ = features;
}

void Progress::promise(Zxid position) {
  advance(Stage::invited, Stage::promised);
  position_ = position;
}

void Progress::begin_sync(std::unique_ptr<SyncSender> sync) {
  advance(Stage::promised, Stage::syncing);
  sync_ = std::move(sync);
}

void Progress::end_sync() {
  advance(Stage::syncing, Stage::sync_sent);
  sync_end_ = std::exchange(sync_, nullptr)->sent();
  queue.trim(sync_end_);  // a snapshot can be newer than its plan
}

bool Progress::has_timed_out(const TimeLimits& limits, Instant now) const {
  // At these stages the learner waits for this server.
  if (stage_ == Stage::joined || stage_ == Stage::promised || stage_ == Stage::synced) return false;
  if (!is_active()) return now > heard_at_.plus_ms(limits.init_ms);
  return now > heard_at_.plus_ms(limits.sync_ms) || acks.is_late(limits.sync_ms, now);
}

}  // namespace paddock::zab
