#include "server/store/log/end_record_thread.h"

#include <pthread.h>

#include <chrono>
#include <utility>

namespace paddock::store {
namespace {

// docs/failure-model.md states this window. A shorter one would take more syncs away from the log.
constexpr std::chrono::milliseconds kEndRecordDelay{200};

}  // namespace

EndRecordThread::EndRecordThread(EndRecord& record, Fatal& fatal)
    : fatal_(fatal), record_(&record), segment_(record.latest().segment), thread_([this] { run(); }) {}

EndRecordThread::~EndRecordThread() {
  {
    const std::lock_guard guard(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
  flush();
}

void EndRecordThread::follow(EndRecord& record) {
  const std::lock_guard guard(record_mutex_);
  record_ = &record;
}

void EndRecordThread::schedule(uint64_t segment) {
  {
    const std::lock_guard guard(mutex_);
    const Due due = std::exchange(segment_, segment) == segment ? Due::soon : Due::now;
    if (due <= due_) return;
    due_ = due;
  }
  wake_.notify_one();
}

void EndRecordThread::run() {
  ::pthread_setname_np(::pthread_self(), "paddock-log-end");
  while (true) {
    {
      std::unique_lock lock(mutex_);
      wake_.wait(lock, [this] { return stopping_ || due_ != Due::never; });
      wake_.wait_for(lock, kEndRecordDelay, [this] { return stopping_ || due_ == Due::now; });
      if (stopping_) return;
      due_ = Due::never;
    }
    flush();
  }
}

void EndRecordThread::flush() {
  const std::lock_guard guard(record_mutex_);
  if (!fatal_.met()) fatal_.passed(record_->flush());
}

}  // namespace paddock::store
