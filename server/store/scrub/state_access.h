// StateAccess lets the scrubber's thread use the state, which belongs to another thread. Each use is a short
// task that the owner runs between two batches of requests while the scrubber waits.
//
// Threads: serve(), serve_until_closed() and close() are the owner's. The rest is the scrubber's, which may
// also call close().
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>

#include "server/store/checkpoint/checkpoint_thread.h"
#include "server/store/scrub/scrubber.h"

namespace paddock::store {

class StateAccess {
 public:
  // Both must outlive it.
  StateAccess(const ScrubHooks& hooks, CheckpointThread& checkpoint)
      : hooks_(hooks), checkpoint_(checkpoint) {}

  void serve();
  void serve_until_closed();
  // No task runs any more.
  void close();
  bool is_closed() const { return is_closed_; }

  // A fault if the task has not run: the access is closed, or the state is wrong or being replaced.
  Status use(const std::function<void(const znode::State&)>& task);
  // Recomputes the digests in steps of `bytes`. `admit` is called after each, and may wait or end the check.
  Status check(size_t bytes, const std::function<bool(size_t)>& admit);
  // Passes all sessions and nodes to `take`, a few MiB at a time. An entry that changes meanwhile may be
  // missing.
  Status copy(const std::function<Status(znode::Delta)>& take);
  // Returns when the checkpoint has every change so far. A fault if it makes no progress for some seconds.
  Status flush();
  // The same, and the checkpoint's zxid is then at least `zxid`, which is in the log. False if that
  // transaction has not been applied yet.
  Result<bool> flush_through(Zxid zxid);

 private:
  void run(const std::function<void()>& task);

  const ScrubHooks& hooks_;
  CheckpointThread& checkpoint_;
  std::mutex mutex_;
  std::condition_variable changed_;
  const std::function<void()>* task_ = nullptr;  // protected by mutex_
  std::atomic<bool> is_closed_ = false;          // changed under mutex_
};

}  // namespace paddock::store
