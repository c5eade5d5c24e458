// The common part of the recipes in paddock::blocking.
//
// Thread rule: any number of threads may call a recipe at the same time. A recipe must not be destroyed while
// another thread is in one of its functions; BlockingClient::close() or a stop token ends such a call.
// Callbacks run on the client's callback thread, one at a time, and may make blocking calls. LeaderLatch has
// an exception, so that other callbacks cannot delay a loss. The destructor waits for a running callback of
// its recipe, and no callback starts after it.
//
// In a forked child, a function that returns an Outcome fails with Outcome::forked(), and error() returns
// api_error. Any other function prints the reason to standard error and returns false or an empty value.
#pragma once

#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include "client/blocking_client.h"
#include "client/recipes/naming.h"

namespace paddock::blocking {

// One using-directive for this namespace is enough for a program.
using namespace paddock::client;
using paddock::ErrorCode;
using paddock::Zxid;
using recipes::Parents;

// An asynchronous recipe that is created, used and destroyed on the client thread.
template <class Recipe>
class OnClientThread {
 public:
  explicit OnClientThread(BlockingClient& zk) : loop_(zk.loop()), callbacks_(*loop_) {}
  ~OnClientThread() {
    callbacks_.close();
    loop_->destroy(recipe_);
  }
  OnClientThread(const OnClientThread&) = delete;
  OnClientThread& operator=(const OnClientThread&) = delete;

  // Call it last in the owner's constructor: callbacks may use the owner from then on.
  template <class... Args>
  void create(const Args&... args) {
    if (loop_->warn_if_inherited()) return;
    loop_->call([&] { recipe_ = std::make_unique<Recipe>(loop_->client(), args...); });
  }
  // Invokes a coroutine of the recipe and waits for it.
  template <class Coroutine, class... Args>
  auto run(Coroutine coroutine, const Args&... args) const {
    return loop_->run([&] { return std::invoke(coroutine, *recipe_, args...); });
  }
  // Invokes a plain function of the recipe and copies the result.
  template <class Function, class... Args>
  auto call(Function function, const Args&... args) const {
    using Result = std::decay_t<std::invoke_result_t<Function&, Recipe&, const Args&...>>;
    if constexpr (std::is_same_v<Result, ErrorCode>) {
      if (loop_->is_inherited()) return ErrorCode::api_error;
    } else if constexpr (std::is_void_v<Result> || std::is_default_constructible_v<Result>) {
      if (loop_->warn_if_inherited()) return Result();
    }
    return loop_->call([&] { return std::invoke(function, *recipe_, args...); });
  }

  const std::shared_ptr<BlockingLoop>& loop() const { return loop_; }
  const CallbackScope& callbacks() const { return callbacks_; }

 private:
  const std::shared_ptr<BlockingLoop> loop_;
  CallbackScope callbacks_;
  std::unique_ptr<Recipe> recipe_;
};

}  // namespace paddock::blocking
