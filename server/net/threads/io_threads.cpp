#include "server/net/threads/io_threads.h"

#include <fmt/format.h>
#include <pthread.h>
#include <sys/prctl.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <ctime>
#include <utility>

#include "server/net/polling_loop.h"

namespace paddock::net {
namespace {

std::chrono::nanoseconds read_cpu_clock(clockid_t clock) {
  timespec used{};
  ::clock_gettime(clock, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

std::chrono::nanoseconds total_cpu_time(const std::vector<std::unique_ptr<IoThread>>& threads) {
  std::chrono::nanoseconds total{};
  for (const auto& thread : threads) total += thread->cpu_time();
  return total;
}

// Asio shuts down a context's services before its scheduler, which discards the pending handlers without a
// lock. From then on, no thread may post to the context.
class StopWithLoop : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;

  explicit StopWithLoop(boost::asio::execution_context& loop) : service(loop) {}

  void add(IoThreads& threads) {
    std::erase_if(running_, [](const auto& entry) { return entry.expired(); });
    running_.emplace_back(std::shared_ptr<IoThreads>(threads.lifetime().lock(), &threads));
  }

 private:
  void shutdown() override {
    for (const auto& entry : running_) {
      if (IoThreads* const threads = entry.lock().get()) threads->stop();
    }
  }

  std::vector<std::weak_ptr<IoThreads>> running_;  // an entry expires in stop()
};

}  // namespace

IoThread::IoThread(const std::string& name, std::chrono::microseconds idle_poll)
    : thread_([this, name, idle_poll] {
        ::prctl(PR_SET_NAME, name.c_str());
        run_polling(io_, idle_poll);
      }) {}

IoThread::~IoThread() {
  stop();
}

std::chrono::nanoseconds IoThread::cpu_time() {
  clockid_t clock{};
  if (::pthread_getcpuclockid(thread_.native_handle(), &clock) != 0) return {};
  return read_cpu_clock(clock);
}

void IoThread::stop() {
  if (!thread_.joinable()) return;
  boost::asio::post(io_, [this] { io_.stop(); });
  thread_.join();
}

IoThreads::IoThreads(boost::asio::io_context& loop, size_t count, std::chrono::microseconds idle_poll)
    : loop_(loop) {
  boost::asio::use_service<StopWithLoop>(loop).add(*this);
  for (size_t i = 0; i < count; ++i)
    threads_.push_back(std::make_unique<IoThread>(fmt::format("paddock-io-{}", i), idle_poll));
}

IoThreads::~IoThreads() {
  stop();
}

boost::asio::io_context& IoThreads::next() {
  return threads_.empty() ? loop_ : at(connections_++ % threads_.size());
}

void IoThreads::start_handshake_threads() {
  for (size_t i = handshake_threads_.size(); i < std::max<size_t>(threads_.size(), 1); ++i) {
    handshake_threads_.push_back(
        std::make_unique<IoThread>(fmt::format("paddock-tls-{}", i), std::chrono::microseconds(0)));
  }
}

IoThread& IoThreads::next_for_handshake() {
  start_handshake_threads();
  return *handshake_threads_[handshakes_++ % handshake_threads_.size()];
}

std::chrono::nanoseconds IoThreads::loop_cpu_time() {
  return read_cpu_clock(CLOCK_THREAD_CPUTIME_ID);
}

std::chrono::nanoseconds IoThreads::io_cpu_time() const {
  return total_cpu_time(threads_);
}

std::chrono::nanoseconds IoThreads::handshake_cpu_time() const {
  return total_cpu_time(handshake_threads_);
}

void IoThreads::stop() {
  lifetime_.reset();
  for (const auto& thread : handshake_threads_) thread->stop();
  for (const auto& thread : threads_) thread->stop();
}

}  // namespace paddock::net
