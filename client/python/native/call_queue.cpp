#include "client/python/native/call_queue.h"

#include <chrono>
#include <exception>
#include <set>
#include <thread>
#include <utility>

#include "client/python/native/operation.h"
#include "client/python/native/session.h"

namespace paddock::python {
namespace {

// A LockScope has no token for the loss alone, because lost() also fires at a shutdown. So the queue polls.
constexpr std::chrono::milliseconds kQueueCheckInterval(20);

// These show that a server has answered.
bool is_refusal(Errc code) {
  return code == Errc::no_node || code == Errc::node_exists || code == Errc::bad_version ||
         code == Errc::not_empty || code == Errc::no_auth;
}

}  // namespace

void CallQueue::submit(const std::shared_ptr<QueuedCall>& added) {
  added->bytes = shared_writes_.bytes_of(*added);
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
      session_.run([this, first] { run_writes(first); });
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
    (*call)->claim.reset();
    (*call)->is_queued = !(*call)->op->is_done() && !(*call)->claim.is_withdrawn();
    if ((*call)->is_queued) writes_.push_front(*call);
  }
  size_t bytes = 0;
  while (!writes_.empty() && running_writes_.size() < kMaxGroup) {
    const CallPtr call = writes_.front();
    bytes += call->bytes;
    may_share = may_share && !call->writes.empty() && !call->must_go_alone && !is_overdue(*call) &&
                bytes <= shared_writes_.max_bytes();
    if (!running_writes_.empty() && !may_share) break;
    call->is_queued = false;
    running_writes_.push_back(call);
    writes_.pop_front();
  }
  if (running_writes_.size() > 1) group_stop_ = {};
  is_writing_ = !running_writes_.empty();
  start_threads();
  return running_writes_;
}

// Only a response shows that the next transaction will be sent at once. During an outage each write waits
// alone, so that it can end without having been sent. A series of refusals is also cheaper that way, except
// for creates of existing nodes, which can share a transaction.
void CallQueue::run_writes(const CallPtr& first) {
  bool follows_refusal = false;
  for (Calls group{first}; !group.empty();) {
    bool may_share = false;
    if (group.size() == 1) {
      run_alone(*group.front());
      const Errc code = group.front()->op->code();
      const bool has_lost_its_lock = code == Errc::lost && group.front()->must_go_alone;
      const bool could_have_shared = code == Errc::node_exists && is_untested_create(*group.front());
      may_share = code == Errc::ok || has_lost_its_lock || could_have_shared ||
                  (is_refusal(code) && !follows_refusal);
      follows_refusal = is_refusal(code);
    } else {
      may_share = run_together(group);
      follows_refusal = follows_refusal && !group.front()->op->is_done();
    }
    group = next_writes(may_share);
  }
}

void CallQueue::run_alone(const QueuedCall& call) {
  call.op->attempt([&] {
    const auto remaining = call.deadline - std::chrono::steady_clock::now();
    call.run(*connection_for(call), Timeout(remaining, call.op->stop_token()));
  });
}

bool CallQueue::run_together(const Calls& group) {
  std::unique_lock guard(mutex_);
  const std::stop_token stop = group_stop_.get_token();
  guard.unlock();
  try {
    return shared_writes_.send(*session_.connection(), group, stop);
  } catch (const std::exception&) {
    return false;  // nothing was sent, and the next write reports the cause, such as a closed connection
  }
}

void CallQueue::check_calls() {
  for (;;) {
    std::this_thread::sleep_for(kQueueCheckInterval);
    std::unique_lock guard(mutex_);
    is_checking_ = has_calls_to_check();
    if (!is_checking_) return;
    Calls overdue(writes_.begin(), writes_.end());
    overdue.insert(overdue.end(), calls_.begin(), calls_.end());
    overdue.insert(overdue.end(), running_writes_.begin(), running_writes_.end());
    guard.unlock();
    LostLocks lost;
    std::erase_if(overdue, [&](const CallPtr& call) { return !is_overdue(*call) && !lost.ends(*call); });
    end_calls(overdue);
  }
}

void CallQueue::end_calls(const Calls& overdue) {
  const std::set<CallPtr> must_end(overdue.begin(), overdue.end());
  Calls removed;
  std::unique_lock guard(mutex_);
  for (const CallPtr& call : overdue) {
    if (std::exchange(call->is_queued, false)) removed.push_back(call);
  }
  const auto is_removed = [](const CallPtr& call) { return !call->is_queued; };
  std::erase_if(writes_, is_removed);
  std::erase_if(calls_, is_removed);
  start_threads();
  // One write's timeout or lost lock must not end the transaction of the others.
  bool is_abandoned = running_writes_.size() > 1;
  for (const CallPtr& call : running_writes_) {
    if (running_writes_.size() > 1 && must_end.contains(call)) {
      if (call->claim.withdraw()) {
        removed.push_back(call);
        continue;
      }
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
