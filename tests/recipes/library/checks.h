// Assertions for the programs of this directory. Unlike those of Catch2, any thread may use them.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "client/client.h"

namespace paddock::checks {

// For waits that must succeed, on a machine that may be busy.
inline constexpr std::chrono::seconds kPatience(60);

[[noreturn]] inline void fail(const char* file, int line, const std::string& what) {
  std::fprintf(stderr, "%s:%d: %s\n", file, line, what.c_str());
  std::_Exit(1);
}

template <class T>
T value_of(client::Outcome<T> outcome, const char* file, int line) {
  if (!outcome) fail(file, line, std::string(outcome.error_name()));
  return std::move(outcome.value);
}

#define EXPECT(...) ((__VA_ARGS__) ? void() : ::paddock::checks::fail(__FILE__, __LINE__, #__VA_ARGS__))
#define OK(...) ::paddock::checks::value_of((__VA_ARGS__), __FILE__, __LINE__)

// For a check that only probes a lock, and so means to release it at the end of the expression.
template <class T>
const T& probed(const T& temporary) {
  return temporary;  // NOLINT(bugprone-return-const-ref-from-parameter): used within the expression
}

// Carries values from callbacks to the thread that checks them.
template <class T>
class Mailbox {
 public:
  void put(T value) {
    const std::scoped_lock guard(lock_);
    values_.push_back(std::move(value));
    changed_.notify_all();
  }
  T take() {
    std::unique_lock guard(lock_);
    EXPECT(changed_.wait_for(guard, kPatience, [this] { return !values_.empty(); }));
    T value = std::move(values_.front());
    values_.pop_front();
    return value;
  }
  void skip_until(const T& wanted) {
    while (take() != wanted) continue;
  }
  bool empty() {
    const std::scoped_lock guard(lock_);
    return values_.empty();
  }

 private:
  std::mutex lock_;
  std::condition_variable changed_;
  std::deque<T> values_;
};

inline void in_threads(int count, const std::function<void(int index)>& work) {
  std::vector<std::jthread> threads;
  threads.reserve(static_cast<size_t>(count));
  for (int i = 0; i < count; ++i) threads.emplace_back(work, i);
}

// For a state that no callback announces.
inline bool eventually(const std::function<bool()>& holds) {
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (!holds()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return true;
}

// By name. The argument is the connect string.
using Checks = std::map<std::string, void (*)(const std::string& servers)>;
Checks client_checks();
Checks recipe_checks();
Checks handover_checks();

}  // namespace paddock::checks
