#include "client/facade/log_queue.h"

#include <condition_variable>
#include <cstdio>
#include <deque>
#include <mutex>

namespace paddock::facade {
namespace {

constexpr size_t kMaxQueuedMessages = 1000;

}  // namespace

void print_warning(LogLevel level, std::string_view message) {
  if (level == LogLevel::warning) std::fputs(("paddock: " + std::string(message) + "\n").c_str(), stderr);
}

struct LogQueue::State {
  using Message = std::pair<LogLevel, std::string>;

  void run(const Hook& hook) {
    while (const auto message = next()) {
      try {
        hook(message->first, message->second);
      } catch (...) {
        print_warning(LogLevel::warning, "the logging hook threw an exception for: " + message->second);
      }
    }
  }

  std::optional<Message> next() {
    std::unique_lock guard(lock);
    changed.wait(guard, [this] { return ended || dropped > 0 || !messages.empty(); });
    if (!messages.empty()) {
      Message message = std::move(messages.front());
      messages.pop_front();
      return message;
    }
    if (dropped == 0) return std::nullopt;
    return Message(LogLevel::warning,
                   std::to_string(std::exchange(dropped, 0)) + " log messages were dropped");
  }

  std::mutex lock;  // guards the fields below
  std::condition_variable changed;
  std::deque<Message> messages;
  size_t dropped = 0;
  bool ended = false;
};

LogQueue::LogQueue(Hook hook)
    : state_(std::make_shared<State>()),
      thread_([state = state_, hook = hook ? std::move(hook) : Hook(print_warning)] { state->run(hook); }) {}

LogQueue::~LogQueue() {
  const std::scoped_lock guard(state_->lock);
  state_->ended = true;
  state_->changed.notify_one();
}

void LogQueue::write(LogLevel level, std::string message) {
  const std::scoped_lock guard(state_->lock);
  if (state_->messages.size() < kMaxQueuedMessages) {
    state_->messages.emplace_back(level, std::move(message));
  } else {
    ++state_->dropped;
  }
  state_->changed.notify_one();
}

}  // namespace paddock::facade
