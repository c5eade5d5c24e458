#include "client/python/native/call_queue.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <thread>
#include <utility>

#include "client/python/native/operation.h"
#include "client/python/native/session.h"

namespace paddock::python {
namespace {

// A LockScope has no token for the loss alone, because lost() also fires at a shutdown. So the queue polls.
constexpr std::chrono::milliseconds kQueueCheckInterval(20);
// After this time, the writes that wait for a lookup of their nodes are sent one by one.
constexpr std::chrono::seconds kLookupTimeout(5);

bool is_overdue(const QueuedCall& call) {
  return call.op->stop_token().stop_requested() || std::chrono::steady_clock::now() >= call.deadline;
}

std::shared_ptr<const Connection> connection_for(const QueuedCall& call) {
  return call.lock ? call.lock : call.op->session()->connection();
}

// Gives `call` the error of a multi() whose first operation had `path`.
Error as_error_of(const QueuedCall& call, const Expected<>& result, const std::string& path) {
  const size_t prefix = std::min(std::string_view("multi ").size() + path.size(), result.message().size());
  return {result.code(), call.name + " " + call.path + result.message().substr(prefix)};
}

// Why the call cannot run, in the library's words. A write without time is never sent.
Error obstacle_of(const QueuedCall& call) {
  const Timeout no_time(std::chrono::seconds(0), call.op->stop_token());
  Error error = as_error_of(call, connection_for(call)->multi({WriteOp::check("/")}, no_time), "/");
  if (error.code() != Errc::unavailable) return error;
  return {error.code(), std::string(error.what()) +
                            "; the call was queued behind earlier calls, so it may need a longer timeout"};
}

// From the top down, without the root.
std::vector<std::string> parents_of(const std::string& path) {
  std::vector<std::string> parents;
  for (size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1))
    parents.push_back(path.substr(0, end));
  return parents;
}

// The operations that the calls would send one after another. If `missing` is wrong, the transaction fails.
std::vector<WriteOp> transaction_of(const std::vector<std::shared_ptr<QueuedCall>>& group,
                                    std::set<std::string> missing) {
  std::vector<WriteOp> transaction;
  for (const auto& call : group) {
    if (call->op->is_done()) continue;
    for (WriteOp write : call->writes) {
      if (call->creates_node && missing.contains(write.path)) {
        for (const std::string& parent : parents_of(write.path)) {
          if (missing.erase(parent) > 0) transaction.push_back(WriteOp::create(parent, ""));
        }
        write.kind = WriteOp::Kind::create;
      }
      if (write.kind == WriteOp::Kind::create) missing.erase(write.path);
      if (write.kind == WriteOp::Kind::remove) missing.insert(write.path);
      transaction.push_back(std::move(write));
    }
  }
  return transaction;
}

// A read that succeeds if the node is missing. Its number is 0, so it waits for no write.
std::shared_ptr<QueuedCall> lookup_of(const std::string& path, const QueuedCall& write,
                                      std::chrono::steady_clock::time_point deadline) {
  auto lookup = std::make_shared<QueuedCall>();
  lookup->op = std::make_shared<Operation>(0, write.op->session());
  lookup->lock = write.lock;
  lookup->path = path;
  lookup->deadline = deadline;
  lookup->run = [op = lookup->op, path](const Connection& zk, const Timeout& timeout) {
    if (zk.exists(path, timeout).code() == Errc::no_node) return op->finish(Fields());
    op->finish(Error(Errc::node_exists, path));
  };
  return lookup;
}

}  // namespace

void CallQueue::submit(QueuedCall call) {
  const auto added = std::make_shared<QueuedCall>(std::move(call));
  auto& queue = added->is_ordered_write ? writes_ : calls_;
  const std::scoped_lock guard(mutex_);
  added->number = ++submitted_;
  queue.push_back(added);
  start_threads();
  if (is_checking_ || !has_calls_to_check()) return;
  added->op->attempt([this] {
    session_.run([this] { check_calls(); });
    is_checking_ = true;
  });
  if (!is_checking_) std::erase(queue, added);  // nothing would enforce its timeout
}

void CallQueue::start_threads() {
  while (!is_writing_ && !writes_.empty()) {
    const CallPtr first = writes_.front();
    writes_.pop_front();
    first->is_queued = false;
    first->op->attempt([&] {
      session_.run([this, first] {
        // Only a response shows that the next transaction will be sent at once. During an outage each write
        // waits alone, so that it can end without having been sent.
        bool is_applied = run_alone(*first);
        for (Calls group = next_writes(is_applied); !group.empty(); group = next_writes(is_applied))
          is_applied = group.size() == 1 ? run_alone(*group.front()) : run_together(group);
      });
      is_writing_ = true;
      running_writes_ = {first};
    });
  }
  while (threads_ < max_threads_ && has_ready_call()) {
    const CallPtr first = calls_.front();
    calls_.pop_front();
    first->is_queued = false;
    first->op->attempt([&] {
      session_.run([this, first] {
        for (CallPtr call = first; call; call = next_call()) run_alone(*call);
      });
      ++threads_;
    });
  }
}

bool CallQueue::has_ready_call() const {
  if (calls_.empty()) return false;
  if (!running_writes_.empty()) return calls_.front()->number < running_writes_.front()->number;
  return writes_.empty() || calls_.front()->number < writes_.front()->number;
}

bool CallQueue::has_calls_to_check() const {
  return !calls_.empty() || !writes_.empty() || running_writes_.size() > 1;
}

CallQueue::CallPtr CallQueue::next_call() {
  const std::scoped_lock guard(mutex_);
  if (!has_ready_call()) {
    --threads_;
    return nullptr;
  }
  CallPtr call = std::move(calls_.front());
  calls_.pop_front();
  call->is_queued = false;
  return call;
}

CallQueue::Calls CallQueue::next_writes(bool may_share) {
  Calls previous;  // destroyed after the unlock, because a call may have the last reference to its lock
  const std::scoped_lock guard(mutex_);
  previous.swap(running_writes_);
  for (auto call = previous.rbegin(); call != previous.rend(); ++call) {
    (*call)->is_queued = !(*call)->op->is_done();
    if ((*call)->is_queued) writes_.push_front(*call);
  }
  size_t bytes = 0;
  while (!writes_.empty() && running_writes_.size() < group_limit_) {
    const CallPtr call = writes_.front();
    bytes += call->bytes;
    may_share = may_share && !call->writes.empty() && !is_overdue(*call);
    const bool is_first = running_writes_.empty();
    if (!is_first && (!may_share || bytes > QueuedCall::kMaxSharedBytes)) break;
    if (!is_first && call->lock != running_writes_.front()->lock) break;
    call->is_queued = false;
    running_writes_.push_back(call);
    writes_.pop_front();
  }
  if (running_writes_.size() > 1) group_stop_ = {};
  is_writing_ = !running_writes_.empty();
  start_threads();
  return running_writes_;
}

bool CallQueue::run_alone(const QueuedCall& call) {
  call.op->attempt([&] {
    const auto remaining = call.deadline - std::chrono::steady_clock::now();
    call.run(*connection_for(call), Timeout(remaining, call.op->stop_token()));
  });
  return call.op->has_succeeded();
}

bool CallQueue::run_together(const Calls& group) {
  std::unique_lock guard(mutex_);
  const Timeout until_stopped(group_stop_.get_token());
  guard.unlock();
  std::vector<WriteOp> transaction;
  const auto first_path = [&] { return transaction.empty() ? std::string() : transaction.front().path; };
  Expected<> result;
  try {
    const auto zk = connection_for(*group.front());
    transaction = transaction_of(group, {});
    result = zk->multi(transaction, until_stopped);
    if (result.code() == Errc::no_node) {
      if (auto missing = find_missing_nodes(group); !missing.empty()) {
        transaction = transaction_of(group, std::move(missing));
        result = zk->multi(transaction, until_stopped);
      }
    }
  } catch (const Error& error) {  // the connection is closed
    result = error;
  } catch (const std::exception& error) {
    result = Error(Errc::unknown_outcome, "multi " + first_path() + ": " + error.what());
  }
  group_limit_ = std::clamp<size_t>(result ? 2 * group_limit_ : group.size() / 4, 2, kMaxGroup);
  for (const CallPtr& call : group) {
    if (result) call->op->finish(Fields());
    if (result.code() == Errc::unknown_outcome) call->op->finish(as_error_of(*call, result, first_path()));
  }
  return static_cast<bool>(result);
}

std::set<std::string> CallQueue::find_missing_nodes(const Calls& group) {
  std::set<std::string> paths;
  for (const CallPtr& call : group) {
    if (!call->creates_node) continue;
    paths.insert(call->path);
    for (std::string& parent : parents_of(call->path)) paths.insert(std::move(parent));
  }
  const auto deadline = std::chrono::steady_clock::now() + kLookupTimeout;
  Calls lookups;
  for (const std::string& path : paths) lookups.push_back(lookup_of(path, *group.front(), deadline));
  std::unique_lock guard(mutex_);
  calls_.insert(calls_.begin(), lookups.begin(), lookups.end());
  start_threads();
  guard.unlock();
  for (const CallPtr& lookup : lookups) {
    lookup->op->wait_until_done(deadline);
    if (!lookup->op->has_succeeded()) paths.erase(lookup->path);
  }
  return paths;
}

void CallQueue::check_calls() {
  for (;;) {
    std::this_thread::sleep_for(kQueueCheckInterval);
    std::unique_lock guard(mutex_);
    is_checking_ = has_calls_to_check();
    if (!is_checking_) return;
    Calls overdue(writes_.begin(), writes_.end());
    overdue.insert(overdue.end(), calls_.begin(), calls_.end());
    guard.unlock();
    std::map<const LockScope*, bool> is_gone;
    std::erase_if(overdue, [&](const CallPtr& call) {
      if (is_overdue(*call)) return false;
      if (!call->lock) return true;
      const auto [known, is_new] = is_gone.try_emplace(call->lock.get());
      if (is_new) known->second = call->lock->is_lost() && obstacle_of(*call).code() == Errc::lost;
      return !known->second;
    });
    end_calls(overdue);
  }
}

void CallQueue::end_calls(const Calls& overdue) {
  Calls removed;
  std::unique_lock guard(mutex_);
  for (const CallPtr& call : overdue) {
    if (std::exchange(call->is_queued, false)) removed.push_back(call);
  }
  const auto is_removed = [](const CallPtr& call) { return !call->is_queued; };
  std::erase_if(writes_, is_removed);
  std::erase_if(calls_, is_removed);
  start_threads();
  // One write's timeout must not end the transaction of the others.
  bool is_abandoned = running_writes_.size() > 1;
  for (const CallPtr& call : running_writes_) {
    if (running_writes_.size() > 1 && is_overdue(*call)) {
      call->op->finish(Error(Errc::unknown_outcome, call->name + " " + call->path +
                                                        ": no response arrived, so the write may or may not "
                                                        "happen"));
    }
    is_abandoned = is_abandoned && call->op->is_done();
  }
  std::stop_source group_stop(std::nostopstate);
  if (is_abandoned) group_stop = group_stop_;
  guard.unlock();
  group_stop.request_stop();
  for (const CallPtr& call : removed) call->op->attempt([&] { call->op->finish(obstacle_of(*call)); });
}

}  // namespace paddock::python
