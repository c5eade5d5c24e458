// Runs the short calls of one Session on a bounded number of threads, and keeps ordered writes in order.
//
// An ordered write starts when all earlier ones have ended, and so does every other call. Sending a write
// before the previous response would break that order, because set() and create() can take several requests.
// Instead, consecutive writes are sent as one transaction, whatever their locks (shared_writes.h).
//
// A queued call ends at its deadline, at its stop token and at the loss of its lock, without being sent.
//
// Owner: the Session, which its threads keep alive. Threads: any. The order of locking is this queue, then
// the Session or an Operation. The mutex is never held during a call of <paddock/paddock.h>.
#pragma once

#include <paddock/paddock.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <stop_token>

#include "client/python/native/queued_call.h"
#include "client/python/native/shared_writes.h"

namespace paddock::python {

class Session;

class CallQueue {
 public:
  // Ordered writes, and the checks of the queued calls, each take one more thread.
  CallQueue(Session& session, size_t max_threads, size_t chroot_bytes = 0)
      : session_(session), max_threads_(max_threads), shared_writes_(chroot_bytes) {}

  // Does not block. If no thread can start for a call, that is its result.
  void submit(const std::shared_ptr<QueuedCall>& added);

 private:
  using CallPtr = std::shared_ptr<QueuedCall>;
  using Calls = QueuedCalls;
  static constexpr size_t kMaxGroup = 128;

  // These require `mutex_`.
  void start_threads();
  bool has_ready_call() const;
  bool has_calls_to_check() const;

  CallPtr next_call();
  Calls next_writes(bool may_share);
  void run_writes(const CallPtr& first);
  static void run_alone(const QueuedCall& call);
  // Returns whether a server has answered.
  bool run_together(const Calls& group);
  void check_calls();
  void end_calls(const Calls& overdue);

  Session& session_;
  const size_t max_threads_;

  SharedWrites shared_writes_;  // belongs to the thread that writes

  std::mutex mutex_;  // guards the fields below
  uint64_t submitted_ = 0;
  std::deque<CallPtr> calls_;
  std::deque<CallPtr> writes_;
  Calls running_writes_;
  std::stop_source group_stop_;  // ends the transaction of `running_writes_`
  size_t threads_ = 0;
  bool is_writing_ = false;
  bool is_checking_ = false;
};

}  // namespace paddock::python
