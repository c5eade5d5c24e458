// SignalReader: receives the signals that `paddock lock` forwards, and reports whether a terminal has sent
// them to the whole process group. Asio's signal_set does not report the sender.
//
// The signals are SIGINT and SIGTERM, and also SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 unless they are ignored,
// as under nohup(1). They stay blocked while the reader exists.
//
// Thread rule: create it while the process has one thread, so that later threads inherit the signal mask.
#pragma once

#include <csignal>
#include <memory>
#include <optional>

#include "protocol/base/result.h"

namespace paddock::client::shell {

class SignalReader {
 public:
  struct Signal {
    int number = 0;
    bool sent_to_group = false;  // by the terminal; a receiver cannot distinguish killpg() from kill()
  };

  static Result<std::unique_ptr<SignalReader>> create();
  SignalReader(int descriptor, const sigset_t& signals);
  // Discards unread signals.
  ~SignalReader();
  SignalReader(const SignalReader&) = delete;
  SignalReader& operator=(const SignalReader&) = delete;

  // Readable when next() has something to return.
  int descriptor() const { return descriptor_; }
  // Does not block.
  std::optional<Signal> next() const;

 private:
  const int descriptor_;
  sigset_t original_mask_{};
};

}  // namespace paddock::client::shell
