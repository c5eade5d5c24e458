#include "protocol/errands/fork_gate.h"

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <catch2/catch.hpp>
#include <chrono>
#include <functional>
#include <future>
#include <thread>

#include "protocol/errands/errands.h"
#include "protocol/errands/name_look_ups.h"

namespace paddock::errands {
namespace {

// Stands for a global lock of OpenSSL or the resolver.
std::atomic<bool> is_in_library = false;

void use_library_until(const std::function<void()>& finish) {
  is_in_library = true;
  is_in_library.notify_all();
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  finish();
  is_in_library = false;
}

void use_library() {
  use_library_until([] {});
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
  SECTION("an event loop that is late, while the others continue") {
    boost::asio::io_context other;
    const auto work = boost::asio::make_work_guard(io);
    const auto other_work = boost::asio::make_work_guard(other);
    const std::shared_ptr<void> pauses = pause_during_fork(io.get_executor());
    const std::shared_ptr<void> other_pauses = pause_during_fork(other.get_executor());
    std::promise<void> heartbeat;
    const std::future<void> sent = heartbeat.get_future();
    boost::asio::post(io, [&] {
      use_library_until([&] {
        boost::asio::post(other, [&] { heartbeat.set_value(); });
        sent.wait();
      });
    });
    const std::jthread loop([&] { io.run(); });
    const std::jthread other_loop([&] { other.run(); });
    CHECK(child_finds_library_free());
    sent.wait();
    io.stop();
    other.stop();
  }
}

TEST_CASE("fork() does not wait for its own thread") {
  enable_fork_gate();
  const std::chrono::seconds limit(20);
  const auto end = std::chrono::steady_clock::now() + limit;
  const ForkDelay delay(limit);
  const pid_t child = ::fork();
  if (child == 0) ::_exit(0);
  CHECK(std::chrono::steady_clock::now() < end);
  CHECK(::waitpid(child, nullptr, 0) == child);
}

}  // namespace
}  // namespace paddock::errands
