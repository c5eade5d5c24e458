// A call that waits in a CallQueue, and the reasons for which it ends without being sent.
//
// Owner: shared by the queue and the thread that runs the call. Threads: the fields are constant after
// CallQueue::submit(), unless their comments say otherwise. Only is_overdue() may run under the queue's
// mutex.
#pragma once

#include <paddock/paddock.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace paddock::python {

class Operation;

// Decides between the thread that sends a write in a shared transaction and the one that ends it early. Any
// thread may use it.
class SendClaim {
 public:
  // False if the write has been withdrawn.
  bool begin_sending() { return change(State::waiting, State::sent); }
  // After a failure that has certainly changed nothing.
  void reset() { change(State::sent, State::waiting); }
  // False if the write may be on its way.
  bool withdraw() { return change(State::waiting, State::withdrawn) || is_withdrawn(); }
  bool is_withdrawn() const { return state_ == State::withdrawn; }

 private:
  enum class State { waiting, sent, withdrawn };
  bool change(State from, State to) { return state_.compare_exchange_strong(from, to); }
  std::atomic<State> state_ = State::waiting;
};

struct QueuedCall {
  std::shared_ptr<Operation> op;
  std::shared_ptr<const LockScope> lock;  // null: the call belongs to no lock
  std::string name;                       // this and `path` begin its error messages
  std::string path;
  std::chrono::steady_clock::time_point deadline;
  // Makes the call, and reports its result to `op`.
  std::function<void(const Connection&, const Timeout&)> run;

  bool is_ordered_write = false;
  std::vector<WriteOp> writes;          // the call as a part of a transaction; empty: it must be sent alone
  std::vector<std::string> lock_nodes;  // that must exist for `writes`
  bool creates_node = false;  // `writes` is one create or set, which creates its missing node and parents
  size_t bytes = 0;           // SharedWrites::bytes_of()

  SendClaim claim;
  // These two belong to the thread that writes.
  bool must_go_alone = false;        // it has failed a shared transaction
  bool is_permitted_create = false;  // since it started, a server has shown that the parent's ACL allows it

  // The queue's mutex guards these.
  uint64_t number = 0;
  bool is_queued = true;
};

using QueuedCalls = std::vector<std::shared_ptr<QueuedCall>>;

bool is_overdue(const QueuedCall& call);
// True for a create() that may share a transaction, and whose parent's ACL has not been tested.
bool is_untested_create(const QueuedCall& call);
// The call's lock, or else its connection. Throws an Error.
std::shared_ptr<const Connection> connection_for(const QueuedCall& call);
// Gives `call` the error of a multi() whose first operation had the path "/".
Error as_error_of(const QueuedCall& call, const Expected<>& result);
// Why the call cannot run, in the library's words. Throws an Error if the connection is closed.
Error obstacle_of(const QueuedCall& call);

// Finds the calls whose locks no longer protect them. It asks each lock once, so use it for one pass only.
class LostLocks {
 public:
  // False at a leader's shutdown, after which it may still write.
  bool ends(const QueuedCall& call);

 private:
  std::map<const LockScope*, bool> is_gone_;
};

}  // namespace paddock::python
