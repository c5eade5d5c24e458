#include "client/python/native/queued_call.h"

#include <algorithm>
#include <string_view>

#include "client/python/native/operation.h"
#include "client/python/native/session.h"

namespace paddock::python {

bool is_untested_create(const QueuedCall& call) {
  return call.creates_node && call.writes.front().kind == WriteOp::Kind::create &&
         !call.is_permitted_create && !call.path.ends_with('/');
}

bool is_overdue(const QueuedCall& call) {
  return call.op->stop_token().stop_requested() || std::chrono::steady_clock::now() >= call.deadline;
}

std::shared_ptr<const Connection> connection_for(const QueuedCall& call) {
  return call.lock ? call.lock : call.op->session()->connection();
}

Error as_error_of(const QueuedCall& call, const Expected<>& result) {
  const size_t prefix = std::min(std::string_view("multi /").size(), result.message().size());
  return {result.code(), call.name + " " + call.path + result.message().substr(prefix)};
}

// A write without time is never sent.
Error obstacle_of(const QueuedCall& call) {
  const Timeout no_time(std::chrono::seconds(0), call.op->stop_token());
  Error error = as_error_of(call, connection_for(call)->multi({WriteOp::check("/")}, no_time));
  if (error.code() != Errc::unavailable) return error;
  return {error.code(), std::string(error.what()) +
                            "; the call was queued behind earlier calls, so it may need a longer timeout"};
}

bool LostLocks::ends(const QueuedCall& call) {
  if (!call.lock) return false;
  const auto [known, is_new] = is_gone_.try_emplace(call.lock.get());
  if (is_new) known->second = call.lock->is_lost() && obstacle_of(call).code() == Errc::lost;
  return known->second;
}

}  // namespace paddock::python
