#include "server/store/read_thread.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/store/log/wal_history.h"

namespace paddock::store {
namespace {

// A learner that has caught up from the log may reconnect, and a recovering one always does. It must then
// find the rest of the log, or it would need another snapshot.
constexpr std::chrono::seconds kReconnectGrace{10};
// Apache ZooKeeper needs an election before its next attempt, and waits for up to a minute between its
// rounds.
constexpr std::chrono::minutes kUnclaimedImageLife{2};
constexpr std::chrono::milliseconds kImageTurn{50};
constexpr std::chrono::milliseconds kLongestImageSilence{250};

}  // namespace

ReadThread::ReadThread(Env& env, LogPins& pins, Hooks hooks, Fatal& fatal)
    : env_(env), pins_(pins), hooks_(std::move(hooks)), fatal_(fatal), thread_([this] { run(); }) {}

ReadThread::~ReadThread() {
  stop();
}

void ReadThread::add(Task task) {
  {
    std::lock_guard guard(mutex_);
    if (stopping_) return;
    tasks_.push_back(std::move(task));
  }
  wake_.notify_one();
}

void ReadThread::drop_images() {
  std::unique_lock lock(mutex_);
  if (stopped_) return;
  ++drops_wanted_;
  tasks_.push_back(DropImages{});
  wake_.notify_one();
  dropped_.wait(lock, [this] { return drops_wanted_ == 0; });
}

void ReadThread::stop() {
  {
    std::lock_guard guard(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
  images_.clear();
  std::lock_guard guard(mutex_);
  tasks_.clear();
  stopped_ = true;
  drops_wanted_ = 0;
  dropped_.notify_all();
}

void ReadThread::run() {
  ::pthread_setname_np(::pthread_self(), "paddock-read");
  const auto has_work = [this] { return stopping_ || !tasks_.empty(); };
  while (true) {
    const std::optional<Clock::time_point> next_expiry = expire_unclaimed();
    std::unique_lock lock(mutex_);
    if (!next_expiry) {
      wake_.wait(lock, has_work);
    } else if (!wake_.wait_until(lock, *next_expiry, has_work)) {
      continue;
    }
    if (stopping_) return;
    Task task = std::move(tasks_.front());
    tasks_.pop_front();
    lock.unlock();
    work_off(std::move(task));
  }
}

// After a storage error nothing is read any more, but who waits for images to end does not wait for ever.
void ReadThread::work_off(Task task) {
  if (fatal_.met() && !std::holds_alternative<DropImages>(task)) return;
  std::visit([this](auto& each) { work(each); }, task);
}

LogView& ReadThread::move_pin(const HistoryRead& wanted) {
  pins_.pin(wanted.pin, wanted.after);
  images_.erase(wanted.pin);
  return views_[wanted.pin];
}

void ReadThread::work(const HistoryRead& wanted) {
  LogView unpinned;
  LogView& view = wanted.pin == 0 ? unpinned : move_pin(wanted);
  if (view.segments.empty() || view.segments.back().end.zxid < wanted.last) view = hooks_.log_view();
  while (true) {
    auto history = read_history(env_, view.segments, wanted);
    if (history.ok()) return hooks_.history_fetched(std::move(*history));
    const uint64_t generation = view.generation;
    view = hooks_.log_view();
    if (view.generation != generation) continue;
    if (hooks_.suspect_log) {
      hooks_.suspect_log();
      return hooks_.history_fetched({wanted.id, false, false, {}});
    }
    fatal_.passed(history.fault());
    return;
  }
}

void ReadThread::work(const SnapshotRead& wanted) {
  if (wanted.close) return close(wanted.id);
  const bool is_new = !images_.contains(wanted.id) && !(wanted.is_for_learner && claim(wanted.id));
  Image& image = images_[wanted.id];
  if (image.ended) return;
  ++image.reads;
  image.is_for_learner = wanted.is_for_learner;
  if (is_new) return open(wanted.id);
  if (image.image && !image.has_turn) answer(wanted.id, image);
}

void ReadThread::close(uint64_t id) {
  if (const auto found = images_.find(id); found != images_.end()) {
    Image& image = found->second;
    if (image.is_for_learner && image.image && !image.has_begun) {
      image.reads = 0;
      image.unclaimed_until = Clock::now() + kUnclaimedImageLife;
      return;
    }
    images_.erase(found);
  }
  pins_.unpin(id, views_.erase(id) > 0 ? kReconnectGrace : std::chrono::seconds{});
}

// The oldest image is the nearest to its first piece.
bool ReadThread::claim(uint64_t id) {
  const auto found = std::ranges::find_if(
      images_, [](const auto& entry) { return entry.second.unclaimed_until.has_value(); });
  if (found == images_.end()) return false;
  images_[id].image = std::move(found->second.image);
  pins_.pin(id, images_[id].image->zxid());
  close(found->first);
  return true;
}

// Returns when the next one expires.
std::optional<ReadThread::Clock::time_point> ReadThread::expire_unclaimed() {
  std::optional<Clock::time_point> next;
  for (auto at = images_.begin(); at != images_.end();) {
    auto& [id, image] = *at++;
    if (!image.unclaimed_until) continue;
    if (image.image && Clock::now() < *image.unclaimed_until) {
      next = std::min(next.value_or(Clock::time_point::max()), *image.unclaimed_until);
    } else {
      image.image.reset();
      close(id);
    }
  }
  return next;
}

// All of the log is kept until it is known where the image is.
void ReadThread::open(uint64_t id) {
  pins_.pin(id, Zxid{});
  hooks_.open_image([this, id](std::unique_ptr<CheckpointImage> image) {
    add(Opened{id, std::move(image)});
  });
}

void ReadThread::work(Opened& opened) {
  const auto found = images_.find(opened.id);
  if (found == images_.end() || found->second.ended) return;  // closed or failed meanwhile
  Image& image = found->second;
  image.image = std::move(opened.image);
  pins_.pin(opened.id, image.image->zxid());
  answer(opened.id, image);
}

void ReadThread::work(const Turn& turn) {
  const auto found = images_.find(turn.id);
  if (found == images_.end()) return;
  found->second.has_turn = false;
  if (found->second.image) answer(turn.id, found->second);
}

// One turn of an open image.
void ReadThread::answer(uint64_t id, Image& image) {
  if (image.reads == 0 && !image.unclaimed_until) return;
  CheckpointImage& source = *image.image;
  const Clock::time_point turn_end = Clock::now() + kImageTurn;
  while (!source.has_piece() && Clock::now() < turn_end) {
    if (const Status read = source.advance(); !read.ok()) return fail(id, image, read.fault());
  }
  if (image.unclaimed_until) {
    image.unclaimed_until = Clock::now() + kUnclaimedImageLife;
  } else if (source.has_piece()) {
    deliver(id, image, source.take_piece());
  } else if (image.has_begun && Clock::now() >= image.delivered_at + kLongestImageSilence) {
    // Not all that is ready: a link paces its sender only by large pieces.
    if (Bytes byte = source.take_byte(); !byte.empty()) deliver(id, image, std::move(byte));
  }
  const bool has_more = image.unclaimed_until ? !source.has_piece() : image.reads > 0;
  if (has_more && !std::exchange(image.has_turn, true)) add(Turn{id});
}

void ReadThread::deliver(uint64_t id, Image& image, Bytes bytes) {
  --image.reads;
  image.has_begun = true;
  image.delivered_at = Clock::now();
  hooks_.snapshot_piece({id, image.image->zxid(), std::move(bytes), image.image->at_end()});
}

void ReadThread::fail(uint64_t id, Image& image, const Fault& fault) {
  if (!fatal_.passed(image.image->report(fault) ? ok_status() : fault)) return;
  const Zxid zxid = std::exchange(image.image, nullptr)->zxid();
  if (image.unclaimed_until) return;
  if (!image.has_begun) return open(id);
  image.ended = true;
  hooks_.snapshot_piece({id, zxid, {}, false, true});
}

void ReadThread::work(const FailWaiting&) {
  for (auto& [id, image] : images_) {
    if (!image.image && !std::exchange(image.ended, true)) hooks_.snapshot_piece({id, {}, {}, false, true});
  }
}

void ReadThread::work(const DropImages&) {
  for (auto& [id, image] : images_) {
    if (!image.image) continue;
    pins_.unpin(id);
    image.image.reset();
    image.ended = image.has_begun || image.unclaimed_until.has_value();
    if (!image.ended) open(id);
  }
  std::lock_guard guard(mutex_);
  if (--drops_wanted_ == 0) dropped_.notify_all();
}

}  // namespace paddock::store
