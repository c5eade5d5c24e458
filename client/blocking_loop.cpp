#include "client/blocking_loop.h"

#include <unistd.h>

#include <atomic>
#include <boost/asio/post.hpp>
#include <condition_variable>
#include <cstdio>
#include <exception>
#include <list>
#include <mutex>
#include <stdexcept>

#include "protocol/errands/stray_thread.h"

namespace paddock::client {
namespace {

// Lives on the stack of the thread that waits.
class Completion {
 public:
  // Notifies under the lock, because the waiting thread destroys this object as soon as it wakes.
  void finish(std::exception_ptr thrown) {
    const std::scoped_lock guard(lock_);
    thrown_ = std::move(thrown);
    finished_ = true;
    changed_.notify_one();
  }
  void wait() {
    std::unique_lock guard(lock_);
    changed_.wait(guard, [this] { return finished_; });
    if (thrown_) std::rethrow_exception(thrown_);
  }

 private:
  std::mutex lock_;
  std::condition_variable changed_;
  bool finished_ = false;
  std::exception_ptr thrown_;
};

std::exception_ptr exception_from(const std::function<void()>& function) {
  try {
    function();
    return nullptr;
  } catch (...) {
    return std::current_exception();
  }
}

}  // namespace

struct CallbackScope::Gate : std::enable_shared_from_this<Gate> {
  explicit Gate(BlockingLoop& owner) : loop(owner) {}

  // Requires: `guard` is locked, the queue is not empty, and the caller has set `busy`.
  void run_first(std::unique_lock<std::mutex>& guard) {
    std::function<void()> callback = std::move(queue.front());
    queue.pop_front();
    ++started;
    guard.unlock();
    {
      const std::scoped_lock running_guard(running);
      if (open) callback();
    }
    callback = nullptr;
    guard.lock();
  }

  // On the callback thread, when it is the turn of the callback with this number.
  void take_turn(uint64_t number) {
    std::unique_lock guard(lock);
    if (busy || started >= number) return;
    busy = true;
    run_first(guard);
    busy = false;
  }

  // On the client thread. The check repeats while an earlier callback of this scope is running.
  void check_later(uint64_t number) {
    const auto timer = std::make_shared<boost::asio::steady_timer>(loop.client_.io, kUrgentWait);
    timer->async_wait([self = shared_from_this(), timer, number](const boost::system::error_code&) {
      const std::scoped_lock guard(self->lock);
      if (self->started >= number || !self->open) return;
      if (self->busy || !self->start_own_thread()) self->check_later(number);
    });
  }

  // Requires: `lock` is held. The thread uses only the gate, so the loop need not join it.
  bool start_own_thread() {
    busy = errands::start_stray_thread([self = shared_from_this()] {
      std::unique_lock guard(self->lock);
      while (!self->queue.empty()) self->run_first(guard);
      self->busy = false;
    });
    return busy;
  }

  BlockingLoop& loop;            // outlives its threads, which are the only users once the scope is gone
  std::recursive_mutex running;  // recursive, because a callback may end its own subscription
  std::atomic<bool> open = true;
  std::atomic<bool> urgent = false;

  std::mutex lock;  // guards the rest
  std::list<std::function<void()>> queue;
  uint64_t started = 0;  // callbacks are numbered from 1
  bool busy = false;     // a thread is working on the queue
};

CallbackScope::CallbackScope(BlockingLoop& loop) : gate_(std::make_shared<Gate>(loop)) {}

void CallbackScope::make_urgent() const {
  gate_->urgent = true;
}

void CallbackScope::close() {
  gate_->open = false;
  // The running callback may be waiting for the client thread. In a forked child it never returns.
  if (gate_->loop.on_client_thread() || gate_->loop.is_inherited()) return;
  const std::scoped_lock wait_for_callback(gate_->running);
}

void CallbackScope::enqueue(const std::shared_ptr<Gate>& gate, std::function<void()> callback) {
  if (!gate->open) return;
  const std::scoped_lock guard(gate->lock);
  gate->queue.push_back(std::move(callback));
  const uint64_t number = gate->started + gate->queue.size();
  boost::asio::post(gate->loop.callbacks_.io, [gate, number] { gate->take_turn(number); });
  if (gate->urgent) gate->check_later(number);
}

std::shared_ptr<BlockingLoop> BlockingLoop::start(const ConnectString& servers,
                                                  const ClientOptions& options) {
  const auto destroy = [](const BlockingLoop* loop) {
    if (loop->is_inherited()) return;
    // A thread cannot join itself.
    if (loop->on_client_thread() || std::this_thread::get_id() == loop->callbacks_.id) {
      errands::start_thread([loop] { delete loop; }).detach();
    } else {
      delete loop;
    }
  };
  return {new BlockingLoop(servers, options), destroy};
}

BlockingLoop::BlockingLoop(const ConnectString& servers, const ClientOptions& options)
    : zk_(std::make_shared<AsyncClient>(client_.io.get_executor(), servers, options)) {
  for (Worker* worker : {&callbacks_, &client_}) {
    worker->thread = errands::start_thread([worker] { worker->io.run(); });
    worker->id = worker->thread.get_id();
  }
  zk_->thread_check().dedicate(client_.id);
}

BlockingLoop::~BlockingLoop() {
  for (Worker* worker : {&callbacks_, &client_}) {
    worker->io.stop();
    worker->thread.join();
  }
}

bool BlockingLoop::warn_if_inherited() const {
  static std::atomic<pid_t> warned = 0;
  if (!is_inherited()) return false;
  // Not fmt::print, which throws if the child has closed its standard error.
  const std::string message = "paddock: " + std::string(ProcessCheck::kExplanation) + "\n";
  if (warned.exchange(::getpid()) != ::getpid()) std::fputs(message.c_str(), stderr);
  return true;
}

void BlockingLoop::execute(const std::function<void()>& function) {
  if (is_inherited()) throw std::logic_error(std::string(ProcessCheck::kExplanation));
  if (on_client_thread()) return function();
  Completion done;
  boost::asio::post(client_.io, [&] { done.finish(exception_from(function)); });
  done.wait();
}

void BlockingLoop::wait_for(const std::function<Async<void>()>& start) {
  if (is_inherited()) throw std::logic_error(std::string(ProcessCheck::kExplanation));
  if (on_client_thread()) {
    throw std::logic_error("BlockingClient::run was called on the client's own thread; use co_await there");
  }
  Completion done;
  const auto finish = [&done](std::exception_ptr thrown) { done.finish(std::move(thrown)); };
  // `start` runs on the client thread too, because it may use the client before the first co_await.
  boost::asio::post(client_.io, [&] {
    Async<void> operation;
    std::exception_ptr thrown = exception_from([&] { operation = start(); });
    if (thrown) return done.finish(std::move(thrown));
    boost::asio::co_spawn(client_.io, std::move(operation), finish);
  });
  done.wait();
}

Subscription BlockingLoop::subscribe(
    const std::function<std::shared_ptr<void>(const CallbackScope&)>& start) {
  struct Subscribed {
    explicit Subscribed(std::shared_ptr<BlockingLoop> owner) : loop(std::move(owner)), callbacks(*loop) {}
    const std::shared_ptr<BlockingLoop> loop;
    CallbackScope callbacks;
    std::unique_ptr<std::shared_ptr<void>> source = std::make_unique<std::shared_ptr<void>>();
  };
  if (warn_if_inherited()) return {};
  const auto subscribed = std::make_shared<Subscribed>(shared_from_this());
  execute([&] { *subscribed->source = start(subscribed->callbacks); });
  return Subscription([subscribed] {
    subscribed->callbacks.close();
    subscribed->loop->destroy(subscribed->source);
  });
}

}  // namespace paddock::client
