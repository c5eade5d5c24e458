#include "server/store/read_thread.h"

#include <pthread.h>

#include <chrono>
#include <utility>

#include "server/store/log/wal_history.h"

namespace paddock::store {
namespace {

// A learner that has caught up from the log may reconnect, and a recovering one always does. It must then
// find the rest of the log, or it would need another snapshot.
constexpr std::chrono::seconds kReconnectGrace{10};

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
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return stopping_ || !tasks_.empty(); });
    if (stopping_) return;
    Task task = std::move(tasks_.front());
    tasks_.pop_front();
    lock.unlock();
    work_off(std::move(task));
    lock.lock();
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
  const auto found = images_.find(wanted.id);
  if (wanted.close) {
    if (found != images_.end()) images_.erase(found);
    pins_.unpin(wanted.id, views_.erase(wanted.id) > 0 ? kReconnectGrace : std::chrono::seconds{});
    return;
  }
  Image& image = images_[wanted.id];
  if (image.ended) return;
  ++image.reads;
  if (found == images_.end()) return open(wanted.id);
  if (image.image) answer(wanted.id, image);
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

void ReadThread::answer(uint64_t id, Image& image) {
  for (; image.reads > 0; --image.reads) {
    auto bytes = image.image->next();
    if (!bytes.ok()) return fail(id, image, bytes.fault());
    image.has_begun = true;
    hooks_.snapshot_piece({id, image.image->zxid(), std::move(*bytes), image.image->at_end()});
  }
}

void ReadThread::fail(uint64_t id, Image& image, const Fault& fault) {
  if (!fatal_.passed(image.image->report(fault) ? ok_status() : fault)) return;
  const Zxid zxid = std::exchange(image.image, nullptr)->zxid();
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
    image.ended = true;
  }
  std::lock_guard guard(mutex_);
  if (--drops_wanted_ == 0) dropped_.notify_all();
}

}  // namespace paddock::store
