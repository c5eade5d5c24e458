// A blocking wait for a stop token. Thread rule: any thread except the client's.
#pragma once

#include <condition_variable>
#include <mutex>
#include <stop_token>

#include "client/limits.h"

namespace paddock::facade {

// False if a limit was reached first.
inline bool await_token(const std::stop_token& token, const client::Limits& limits) {
  std::mutex lock;
  std::condition_variable changed;
  const auto notify = [&] {
    const std::scoped_lock notifying(lock);
    changed.notify_one();
  };
  const std::stop_callback on_token(token, notify);
  const std::stop_callback on_stop(limits.stop, notify);
  std::unique_lock guard(lock);
  changed.wait_until(guard, limits.deadline.at(), [&] { return token.stop_requested() || limits.reached(); });
  return token.stop_requested();
}

}  // namespace paddock::facade
