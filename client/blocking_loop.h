// The two threads behind a BlockingClient and its recipes. The client thread runs the asynchronous client.
// The callback thread runs the program's callbacks, one at a time and in order. A callback may therefore make
// blocking calls, and a slow callback does not delay the session's pings. A callback that reports a loss
// waits only briefly for that thread, and then gets a thread of its own.
//
// Owner: shared by the BlockingClient and by every recipe, guard and subscription made from it. The threads
// end with the last owner, so the order of destruction does not matter.
//
// Thread rule: any thread. A forked child has neither thread, and another thread may have held any mutex
// during fork(). The child therefore touches nothing that the threads use, and never frees it.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <type_traits>
#include <utility>

#include "client/coroutine.h"

namespace paddock::client {

class BlockingLoop;

// The callbacks of one subscription or recipe. They run one at a time and in order.
class CallbackScope {
 public:
  // How long an urgent callback waits for the callbacks of other scopes.
  static constexpr std::chrono::milliseconds kUrgentWait{100};

  explicit CallbackScope(BlockingLoop& loop);
  ~CallbackScope() { close(); }
  CallbackScope(const CallbackScope&) = delete;
  CallbackScope& operator=(const CallbackScope&) = delete;

  // Returns a function for the client thread that copies its arguments and queues `callback` on the callback
  // thread. Returns null if `callback` is null.
  template <class... Args>
  std::function<void(Args...)> wrap(std::function<void(Args...)> callback) const {
    if (!callback) return nullptr;
    const auto shared = std::make_shared<const std::function<void(Args...)>>(std::move(callback));
    return [gate = gate_, shared](Args... args) { enqueue(gate, [shared, args...] { (*shared)(args...); }); };
  }
  // From now on, callbacks that have waited for kUrgentWait run on another thread, beside those of other
  // scopes.
  void make_urgent() const;
  // Discards queued callbacks. Waits for a running one, unless it is the caller or this is the client thread.
  void close();

 private:
  struct Gate;
  static void enqueue(const std::shared_ptr<Gate>& gate, std::function<void()> callback);

  const std::shared_ptr<Gate> gate_;
};

class BlockingLoop : public std::enable_shared_from_this<BlockingLoop> {
 public:
  static std::shared_ptr<BlockingLoop> start(const ConnectString& servers, const ClientOptions& options);
  BlockingLoop(const BlockingLoop&) = delete;
  BlockingLoop& operator=(const BlockingLoop&) = delete;

  const ClientPtr& client() const { return zk_; }
  bool on_client_thread() const { return std::this_thread::get_id() == client_.id && !is_inherited(); }
  // True in a child process that has this object from fork().
  bool is_inherited() const { return process_.is_inherited(); }
  // For a function that cannot return an error. If is_inherited(), returns true and prints the reason to
  // standard error, once for each process.
  bool warn_if_inherited() const;

  // Runs `function` on the client thread and returns a copy of its result. Rethrows its exceptions. Throws
  // std::logic_error in a forked child.
  template <class Function>
  auto call(Function&& function);
  // Calls `start` on the client thread and waits for the coroutine that it returns. Rethrows its exceptions.
  // On the client thread the wait could never end: the result is invalid_callback, or std::logic_error if the
  // result is not an Outcome. In a forked child it is Outcome::forked(), or that exception.
  template <class Start>
  auto run(Start&& start);

  // Destroys `object` on the client thread. A forked child only forgets it.
  template <class T>
  void destroy(std::unique_ptr<T>& object) {
    if (!is_inherited()) return execute([&] { object.reset(); });
    [[maybe_unused]] const T* const parents = object.release();
  }

  // Calls `start` on the client thread. Ending the subscription closes the scope and then destroys the object
  // that `start` returned, also on the client thread. In a forked child the subscription is empty.
  Subscription subscribe(const std::function<std::shared_ptr<void>(const CallbackScope&)>& start);

 private:
  friend class CallbackScope;
  struct Worker {
    boost::asio::io_context io;
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
    std::thread thread;
    std::thread::id id;  // join() changes the id in `thread` while the other worker may read it
  };
  template <class T>
  struct IsOutcome : std::false_type {};
  template <class T>
  struct IsOutcome<Outcome<T>> : std::true_type {};

  BlockingLoop(const ConnectString& servers, const ClientOptions& options);
  ~BlockingLoop();
  // These take no lambda's type, so that Asio's post and co_spawn are compiled only once.
  void execute(const std::function<void()>& function);
  void wait_for(const std::function<Async<void>()>& start);
  template <class T>
  static Async<void> store(Async<T> operation, std::optional<T>& result) {
    T value = co_await std::move(operation);
    result.emplace(std::move(value));
  }

  const ProcessCheck process_;
  Worker callbacks_;
  Worker client_;
  const ClientPtr zk_;
};

template <class Function>
auto BlockingLoop::call(Function&& function) {
  using Result = std::decay_t<decltype(function())>;
  if constexpr (std::is_void_v<Result>) {
    execute(std::ref(function));
  } else {
    std::optional<Result> result;
    execute([&] { result.emplace(function()); });
    return std::move(result).value();
  }
}

template <class Start>
auto BlockingLoop::run(Start&& start) {
  using Result = typename decltype(start())::value_type;
  if constexpr (IsOutcome<Result>::value) {
    if (is_inherited()) return Result{ErrorCode::api_error, {}, Cause::forked};
    if (on_client_thread()) return Result{ErrorCode::invalid_callback, {}};
  }
  if constexpr (std::is_void_v<Result>) {
    wait_for(std::ref(start));
  } else {
    std::optional<Result> result;
    wait_for([&] { return store<Result>(start(), result); });
    return std::move(result).value();
  }
}

}  // namespace paddock::client
