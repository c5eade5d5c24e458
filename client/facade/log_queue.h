// LogQueue passes messages to the program's logging hook, on a thread of its own, so that a hook that blocks
// delays nothing else. If the hook falls 1,000 messages behind, further ones are counted and dropped.
//
// Thread rule: any thread. The destructor waits until the hook has had all messages.
#pragma once

#include <paddock/paddock.h>

#include <memory>
#include <string>

#include "client/facade/threads.h"

namespace paddock::facade {

// The default hook: writes warnings to standard error, and drops the rest.
void print_warning(LogLevel level, std::string_view message);

class LogQueue {
 public:
  using Hook = decltype(ConnectOptions::log);
  // An empty hook stands for print_warning().
  explicit LogQueue(Hook hook);
  ~LogQueue();

  void write(LogLevel level, std::string message);

 private:
  struct State;
  const std::shared_ptr<State> state_;
  const CallbackThread thread_;
};

}  // namespace paddock::facade
