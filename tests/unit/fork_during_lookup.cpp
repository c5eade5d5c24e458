// A child can look up a name although its parent began its first lookup during fork(). This is a program of
// its own, because no earlier test may have used the lookups.
#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <semaphore>

#include "protocol/errands/name_look_ups.h"

namespace {

constexpr unsigned kChildSeconds = 60;

// Returns once the answer has arrived. The thread of the lookup then keeps the mutex of all lookups.
void begin_endless_lookup() {
  static std::binary_semaphore answered(0);
  paddock::errands::look_up("127.0.0.1", [](const paddock::errands::NameAnswer&) {
    answered.release();
    ::pause();
    return true;
  });
  answered.acquire();
}

}  // namespace

int main() {
  ::pthread_atfork(begin_endless_lookup, nullptr, nullptr);
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(kChildSeconds);
    begin_endless_lookup();
    ::_exit(0);
  }
  int status = -1;
  if (child > 0 && ::waitpid(child, &status, 0) == child && status == 0) return 0;
  std::printf("the child's lookup has not ended (status %d)\n", status);
  return 1;
}
