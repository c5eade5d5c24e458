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
constexpr std::chrono::milliseconds kPauseForOtherLoops(100);

constinit std::atomic<bool> is_fork_gate_enabled = false;

class ForkGate {
 public:
  struct Loop {
    boost::asio::any_io_executor executor;
    bool is_asked = false;  // pause() is queued or running
    bool is_paused = false;
  };

  void begin_delay(std::chrono::seconds limit) {
    if (!is_fork_gate_enabled) return;
    std::unique_lock guard(mutex_);
    delays_.erase(::gettid());
    ++waiting_;
    opened_.wait(guard, [this] { return !is_closed_; });
    stop_waiting();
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
    progress_.notify_all();
  }

  void close() {
    std::unique_lock guard(mutex_);
    delays_.erase(::gettid());  // a plugin or a signal handler may fork in a thread that delays
    // Those who waited for the last fork() go first, or a series of forks could starve them.
    progress_.wait(guard, [this] { return !is_closed_ && waiting_ == 0; });
    is_closed_ = true;
    // Nothing announces the exit of a detached thread.
    for (forget_finished_delays(); !delays_.empty(); forget_finished_delays())
      progress_.wait_for(guard, std::chrono::milliseconds(1));
    for (const auto& loop : loops_) ask_to_pause(loop);
    progress_.wait_for(guard, kForkDelayForLoops,
                       [this] { return std::ranges::all_of(loops_, &Loop::is_paused); });
    is_forking_ = true;
  }
  void open() {
    const std::scoped_lock guard(mutex_);
    is_closed_ = is_forking_ = false;
    opened_.notify_all();
    progress_.notify_all();
  }

 private:
  void pause(const std::shared_ptr<Loop>& loop) {
    std::unique_lock guard(mutex_);
    loop->is_paused = true;
    progress_.notify_all();
    ++waiting_;
    const auto is_open = [this] { return !is_closed_; };
    opened_.wait_for(guard, kPauseForOtherLoops, is_open);
    if (is_forking_) opened_.wait(guard, is_open);
    stop_waiting();
    loop->is_paused = loop->is_asked = false;
    // Another loop is late. This one runs its handlers meanwhile, or it could lose its locks.
    if (is_closed_) ask_to_pause(loop);
  }
  // These three require mutex_.
  void ask_to_pause(const std::shared_ptr<Loop>& loop) {
    if (!std::exchange(loop->is_asked, true))
      boost::asio::post(loop->executor, [this, loop] { pause(loop); });
  }
  void stop_waiting() {
    if (--waiting_ == 0) progress_.notify_all();
  }
  void forget_finished_delays() {
    std::erase_if(delays_, [now = std::chrono::steady_clock::now()](const auto& delay) {
      return delay.second <= now || ::tgkill(::getpid(), delay.first, 0) != 0;
    });
  }

  std::mutex mutex_;  // guards all members, and the flags of each Loop
  // With a single one, each loop that pauses would wake all that have paused.
  std::condition_variable progress_;  // for close()
  std::condition_variable opened_;
  bool is_closed_ = false;
  bool is_forking_ = false;  // close() has returned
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
