#include "client/recipes/multi_lock.h"

#include <algorithm>

namespace paddock::recipes {

bool MultiLock::Holds::is_lost() const {
  return std::any_of(all.begin(), all.end(), [](const Hold& hold) { return hold.is_lost(); });
}

MultiLock::MultiLock(ClientPtr zk, std::vector<std::string> paths, LockOptions options)
    : zk_(std::move(zk)), paths_(std::move(paths)), options_(std::move(options)) {
  std::sort(paths_.begin(), paths_.end());
  paths_.erase(std::unique(paths_.begin(), paths_.end()), paths_.end());
}

Async<Outcome<MultiLock::Holds>> MultiLock::acquire(Limits limits) {
  return acquire_as(0, true, std::move(limits));
}

Async<Outcome<MultiLock::Holds>> MultiLock::try_acquire(Limits limits) {
  return acquire_as(0, false, std::move(limits));
}

Async<Outcome<MultiLock::Holds>> MultiLock::acquire_as(uint64_t caller, bool wait, Limits limits) {
  zk_->thread_check().require("MultiLock::acquire");
  Holds again{held_.again(caller)};
  if (!again.all.empty()) co_return Outcome<Holds>{ErrorCode::ok, std::move(again)};
  IssuedHolds::Request request(issued_);
  co_await request.release_lost(limits);
  for (;;) {
    Outcome<Holds> holds = co_await take_each(wait, limits);
    if (!holds.value.is_lost()) {
      if (holds) request.granted(holds.value.all);
      if (holds && options_.reentrant) held_.record(caller, holds.value.all);
      co_return holds;
    }
    for (Hold& hold : holds.value.all) co_await hold.release(limits);
  }
}

Async<Outcome<MultiLock::Holds>> MultiLock::take_each(bool wait, Limits limits) {
  Holds holds;
  for (const std::string& path : paths_) {
    Lock lock(zk_, path, options_);
    Async<Outcome<Hold>> attempt = wait ? lock.acquire(limits) : lock.try_acquire(limits);
    Outcome<Hold> hold = co_await std::move(attempt);
    // What is held already goes with `holds`.
    if (!hold) co_return Outcome<Holds>{hold.err, {}, hold.cause};
    holds.all.push_back(std::move(hold.value));
  }
  co_return Outcome<Holds>{ErrorCode::ok, std::move(holds)};
}

}  // namespace paddock::recipes
