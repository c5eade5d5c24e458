#include "protocol/errands/fork_gate.h"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>
#include <condition_variable>
#include <csignal>
#include <map>
#include <mutex>
#include <set>
#include <utility>

#include "protocol/errands/process_local.h"

namespace paddock::errands {
namespace {

constexpr std::chrono::seconds kForkDelayForThread(2);
constexpr std::chrono::seconds kForkDelayForLoops(5);

constinit std::atomic<bool> is_fork_gate_enabled = false;

class ForkGate {
 public:
  struct Loop {
    boost::asio::any_io_executor executor;
    bool is_paused = false;
  };

  void begin_delay(std::chrono::seconds limit) {
    if (!is_fork_gate_enabled) return;
    std::unique_lock guard(mutex_);
    delays_.erase(::gettid());
    wait_until_open(guard);
    forget_finished_delays();
    delays_[::gettid()] = std::chrono::steady_clock::now() + limit;
  }
  void end_delay() {
    const std::scoped_lock guard(mutex_);
    delays_.erase(::gettid());
  }
  void add(const std::shared_ptr<Loop>& loop) {
    const std::scoped_lock guard(mutex_);
    loops_.insert(loop);
  }
  void remove(const std::shared_ptr<Loop>& loop) {
    const std::scoped_lock guard(mutex_);
    loops_.erase(loop);
    changed_.notify_all();
  }

  void close() {
    std::unique_lock guard(mutex_);
    // Those who waited for the last fork() go first, or a series of forks could starve them.
    changed_.wait(guard, [this] { return !is_closed_ && waiting_ == 0; });
    is_closed_ = true;
    // Nothing announces the exit of a detached thread.
    for (forget_finished_delays(); !delays_.empty(); forget_finished_delays())
      changed_.wait_for(guard, std::chrono::milliseconds(1));
    for (const auto& loop : loops_) boost::asio::post(loop->executor, [this, loop] { pause(*loop); });
    changed_.wait_for(guard, kForkDelayForLoops,
                      [this] { return std::ranges::all_of(loops_, &Loop::is_paused); });
  }
  void open() {
    const std::scoped_lock guard(mutex_);
    is_closed_ = false;
    changed_.notify_all();
  }

 private:
  void pause(Loop& loop) {
    std::unique_lock guard(mutex_);
    loop.is_paused = true;
    changed_.notify_all();
    wait_until_open(guard);
    loop.is_paused = false;
  }
  // These two require mutex_.
  void wait_until_open(std::unique_lock<std::mutex>& guard) {
    ++waiting_;
    changed_.wait(guard, [this] { return !is_closed_; });
    if (--waiting_ == 0) changed_.notify_all();
  }
  void forget_finished_delays() {
    std::erase_if(delays_, [now = std::chrono::steady_clock::now()](const auto& delay) {
      return delay.second <= now || ::tgkill(::getpid(), delay.first, 0) != 0;
    });
  }

  std::mutex mutex_;  // guards all members, and Loop::is_paused
  std::condition_variable changed_;
  bool is_closed_ = false;
  int waiting_ = 0;
  std::map<pid_t, std::chrono::steady_clock::time_point> delays_;  // the limit of each thread
  std::set<std::shared_ptr<Loop>> loops_;
};

}  // namespace

void enable_fork_gate() {
  if (is_fork_gate_enabled.exchange(true)) return;
  ::pthread_atfork([] { process_local<ForkGate>().close(); }, [] { process_local<ForkGate>().open(); },
                   nullptr);
}

ForkDelay::ForkDelay(std::chrono::seconds limit) {
  process_local<ForkGate>().begin_delay(limit);
}

ForkDelay::~ForkDelay() {
  process_local<ForkGate>().end_delay();
}

void delay_fork_until_thread_exits() {
  process_local<ForkGate>().begin_delay(kForkDelayForThread);
}

std::shared_ptr<void> pause_during_fork(boost::asio::any_io_executor loop) {
  const auto paused = std::make_shared<ForkGate::Loop>();
  paused->executor = std::move(loop);
  process_local<ForkGate>().add(paused);
  return {paused.get(), [paused](const void*) { process_local<ForkGate>().remove(paused); }};
}

}  // namespace paddock::errands
