#include "client/program/shell/programs/signal_reader.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace paddock::client::shell {

Result<std::unique_ptr<SignalReader>> SignalReader::create() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGINT, SIGTERM}) sigaddset(&signals, signal);
  for (const int signal : {SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2}) {
    struct sigaction action {};
    ::sigaction(signal, nullptr, &action);
    if (action.sa_handler != SIG_IGN) sigaddset(&signals, signal);
  }
  const int descriptor = ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
  if (descriptor < 0) return make_fault("cannot receive signals: {}", std::strerror(errno));
  return std::make_unique<SignalReader>(descriptor, signals);
}

SignalReader::SignalReader(int descriptor, const sigset_t& signals) : descriptor_(descriptor) {
  ::pthread_sigmask(SIG_BLOCK, &signals, &original_mask_);
}

SignalReader::~SignalReader() {
  while (next()) continue;
  ::close(descriptor_);
  ::pthread_sigmask(SIG_SETMASK, &original_mask_, nullptr);
}

std::optional<SignalReader::Signal> SignalReader::next() const {
  signalfd_siginfo info{};
  if (::read(descriptor_, &info, sizeof info) <= 0) return std::nullopt;
  const int number = static_cast<int>(info.ssi_signo);
  // A hangup signals only the session leader. The foreground group gets SIGHUP when that leader exits.
  const bool only_leader = number == SIGHUP && ::getsid(0) == ::getpid();
  return Signal{number, info.ssi_code == SI_KERNEL && !only_leader};
}

}  // namespace paddock::client::shell
