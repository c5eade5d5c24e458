#include "protocol/errands/fork_gate.h"

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <thread>

#include "protocol/errands/errands.h"
#include "protocol/errands/name_look_ups.h"

namespace paddock::errands {
namespace {

// Stands for a global lock of OpenSSL or the resolver.
std::atomic<bool> is_in_library = false;

void use_library() {
  is_in_library = true;
  is_in_library.notify_all();
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  is_in_library = false;
}

bool child_finds_library_free() {
  is_in_library.wait(false);
  const pid_t child = ::fork();
  if (child == 0) ::_exit(is_in_library ? 1 : 0);
  int status = -1;
  return ::waitpid(child, &status, 0) == child && status == 0;
}

TEST_CASE("fork() waits until the library's threads have left foreign code") {
  enable_fork_gate();
  boost::asio::io_context io;

  SECTION("a lookup, up to the exit of its thread") {
    struct AtThreadExit {
      ~AtThreadExit() { use_library(); }
    };
    look_up("127.0.0.9", [](const NameAnswer&) {
      thread_local const AtThreadExit cleanup;
      return true;
    });
    CHECK(child_finds_library_free());
  }
  SECTION("an errand") {
    Errands errands(io.get_executor());
    const auto work = []() -> Errands::Answer {
      use_library();
      return make_fault("no ticket");
    };
    errands.run(work, [](const Errands::Answer&) {});
    CHECK(child_finds_library_free());
  }
  SECTION("an event loop that is always busy") {
    const std::shared_ptr<void> pauses = pause_during_fork(io.get_executor());
    std::function<void()> handler = [&] {
      use_library();
      boost::asio::post(io, handler);
    };
    boost::asio::post(io, handler);
    const std::jthread loop([&] { io.run(); });
    for (int i = 0; i < 2; ++i) CHECK(child_finds_library_free());
    io.stop();
  }
}

}  // namespace
}  // namespace paddock::errands
