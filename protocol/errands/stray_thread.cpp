#include "protocol/errands/stray_thread.h"

#include <pthread.h>

#include <csignal>
#include <system_error>
#include <utility>

namespace paddock::errands {
namespace {

// A new thread inherits the mask. If it set the mask itself, a signal could arrive first.
class BlockedSignals {
 public:
  BlockedSignals() {
    sigset_t blocked;
    sigfillset(&blocked);
    for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}) sigdelset(&blocked, fault);
    pthread_sigmask(SIG_BLOCK, &blocked, &before_);
  }
  ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

 private:
  sigset_t before_{};
};

}  // namespace

std::thread start_thread(std::function<void()> work) {
  const BlockedSignals blocked;
  return std::thread(std::move(work));
}

bool start_stray_thread(std::function<void()> work) {
  try {
    start_thread([work = std::move(work)] {
      ::pthread_setname_np(::pthread_self(), "paddock-task");
      work();
    }).detach();
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace paddock::errands
