#include <paddock/paddock.h>

#include <iostream>

using namespace std::chrono_literals;

int main(int argc, char** argv) {
  const auto zk = paddock::connect(argc > 1 ? argv[1] : "127.0.0.1:2181");

  // Long work must stop when the lock is lost. The lock is released when the function returns.
  const auto done = zk.with_lock("/locks/report", 10s, [](const paddock::LockScope& lock) {
    for (int page = 1; page <= 2 && !lock.is_lost(); ++page) std::cout << "page " << page << '\n';
  });
  if (!done) return 1;

  // After a loss, lead() campaigns again. It ends at shutdown, or when the work is finished.
  const std::stop_source shutdown;
  const auto led = zk.lead("/elections/scheduler", shutdown, [](const paddock::LockScope& leader) {
    if (!leader.is_lost()) std::cout << "I am the leader\n";
  });
  return led ? 0 : 1;
}
