// Runs the short calls of one Session on a bounded number of threads, and keeps ordered writes in order.
//
// An ordered write starts when all earlier ones have ended, and so does every other call. Sending a write
// before the previous response would break that order, because set() and create() can take several requests.
// Instead, consecutive writes are sent as one transaction. If it fails, it has changed nothing. Missing nodes
// are then looked up and added to it. After any other failure its writes are tried again in smaller groups,
// so each one gets the result that it would have had alone.
//
// A queued call ends at its deadline, at its stop token and at the loss of its lock, without being sent.
//
// Owner: the Session, which its threads keep alive. Threads: any. The order of locking is this queue, then
// the Session or an Operation. The mutex is never held during a call of <paddock/paddock.h>.
#pragma once

#include <paddock/paddock.h>

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

namespace paddock::python {

class Operation;
class Session;

struct QueuedCall {
  // The most bytes of paths and data in a shared transaction, far below a server's limit on requests.
  static constexpr size_t kMaxSharedBytes = size_t{64} * 1024;

  std::shared_ptr<Operation> op;
  std::shared_ptr<const LockScope> lock;  // null: the call belongs to no lock
  std::string name;                       // this and `path` begin its error messages
  std::string path;
  std::chrono::steady_clock::time_point deadline;
  // Makes the call, and reports its result to `op`.
  std::function<void(const Connection&, const Timeout&)> run;

  bool is_ordered_write = false;
  std::vector<WriteOp> writes;  // the call as a part of a transaction; empty: it must be sent alone
  size_t bytes = 0;             // of `writes`, and of the parents that it may create
  bool creates_node = false;    // `writes` is one create or set, which creates its missing node and parents

  // The queue's mutex guards these.
  uint64_t number = 0;
  bool is_queued = true;
};

class CallQueue {
 public:
  // Ordered writes, and the checks of the queued calls, each take one more thread.
  CallQueue(Session& session, size_t max_threads) : session_(session), max_threads_(max_threads) {}

  // Does not block. If no thread can start for a call, that is its result.
  void submit(QueuedCall call);

 private:
  using CallPtr = std::shared_ptr<QueuedCall>;
  using Calls = std::vector<CallPtr>;
  static constexpr size_t kMaxGroup = 128;

  // These require `mutex_`.
  void start_threads();
  bool has_ready_call() const;
  bool has_calls_to_check() const;

  CallPtr next_call();
  Calls next_writes(bool may_share);
  // These return whether the server has applied the writes.
  bool run_alone(const QueuedCall& call);
  bool run_together(const Calls& group);
  // Those that `group` would create, as far as the server answers in time.
  std::set<std::string> find_missing_nodes(const Calls& group);
  void check_calls();
  void end_calls(const Calls& overdue);

  Session& session_;
  const size_t max_threads_;

  size_t group_limit_ = kMaxGroup;  // belongs to the thread that writes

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
