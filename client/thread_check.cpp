#include "client/thread_check.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <optional>
#include <typeinfo>

#include "protocol/errands/process_local.h"

namespace paddock::client {
namespace {

using IoExecutor = boost::asio::io_context::executor_type;
using PoolExecutor = boost::asio::thread_pool::executor_type;

// Not every version of Asio compares the type in target().
template <class Executor>
const Executor* executor_as(const boost::asio::any_io_executor& executor) {
  return executor.target_type() == typeid(Executor) ? executor.target<Executor>() : nullptr;
}

// Returns nothing if the executor has none of these types.
template <class Executor, class... Others>
std::optional<bool> runs_here_as(const boost::asio::any_io_executor& executor) {
  if (const auto* known = executor_as<Executor>(executor)) return known->running_in_this_thread();
  if constexpr (sizeof...(Others) > 0) return runs_here_as<Others...>(executor);
  return std::nullopt;
}

std::optional<bool> runs_here(const boost::asio::any_io_executor& executor) {
  using boost::asio::strand;
  return runs_here_as<IoExecutor, strand<IoExecutor>, strand<boost::asio::any_io_executor>, PoolExecutor,
                      strand<PoolExecutor>>(executor);
}

bool loop_is_stopped(const boost::asio::any_io_executor& executor) {
  using boost::asio::strand;
  if (const auto* plain = executor_as<IoExecutor>(executor)) return plain->context().stopped();
  if (const auto* serial = executor_as<strand<IoExecutor>>(executor)) {
    return serial->get_inner_executor().context().stopped();
  }
  const auto* erased = executor_as<strand<boost::asio::any_io_executor>>(executor);
  return erased != nullptr && loop_is_stopped(erased->get_inner_executor());
}

}  // namespace

ProcessCheck::ProcessCheck() : forks_(errands::fork_depth.load(std::memory_order_relaxed)) {}

bool ProcessCheck::is_inherited() const {
  return forks_ != errands::fork_depth.load(std::memory_order_relaxed);
}

LoopThread::LoopThread(boost::asio::any_io_executor executor)
    : executor_(std::move(executor)), enabled_(runs_here(executor_).has_value()) {}

void LoopThread::dedicate(std::thread::id thread) {
  thread_ = thread;
  dedicated_ = true;
}

bool LoopThread::is_here() {
  if (thread_.load(std::memory_order_relaxed) == std::this_thread::get_id()) return true;
  if (!runs_here(executor_).value_or(false)) return false;
  note();
  return true;
}

bool LoopThread::is_elsewhere() {
  if (process_.is_inherited()) return false;  // fork() copies no other thread
  return !is_here() && enabled_ && thread_.load() != std::thread::id() && !loop_is_stopped(executor_);
}

// A handler that runs while this thread waits proves that another thread runs the executor.
bool LoopThread::runs_without_us() const {
  const auto ran = std::make_shared<std::promise<void>>();
  const std::future<void> proof = ran->get_future();
  boost::asio::post(executor_, [ran] { ran->set_value(); });
  return proof.wait_for(std::chrono::seconds(1)) == std::future_status::ready;
}

void LoopThread::require(std::string_view function) {
  if (!is_elsewhere()) return;
  if (!dedicated_ && !runs_without_us()) {
    // The program passes the loop from thread to thread and synchronizes them itself. It waits only once.
    enabled_ = false;
    return;
  }
  fmt::print(stderr,
             "paddock: {} was called from the wrong thread. The asynchronous interface is not thread-safe: "
             "call it on the client's executor (boost::asio::post, co_spawn or BlockingClient::call), or use "
             "BlockingClient and the recipes in paddock::blocking, which any thread may call.\n",
             function);
  std::abort();
}

void ThreadCheck::require(std::string_view function) const {
  if (const auto loop = loop_.lock()) loop->require(function);
}

bool ThreadCheck::is_elsewhere() const {
  const auto loop = loop_.lock();
  return loop && loop->is_elsewhere();
}

void ThreadCheck::dedicate(std::thread::id thread) const {
  if (const auto loop = loop_.lock()) loop->dedicate(thread);
}

}  // namespace paddock::client
