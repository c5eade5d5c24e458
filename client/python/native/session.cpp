#include "client/python/native/session.h"

#include <chrono>

#include "client/python/native/operation.h"

namespace paddock::python {
namespace {

constexpr size_t kMaxIdleThreads = 8;
constexpr std::chrono::seconds kMaxIdleTime(1);

}  // namespace

void Session::run(std::function<void()> job) {
  std::unique_lock guard(jobs_mutex_);
  if (jobs_.size() < idle_threads_) {
    jobs_.push_back(std::move(job));
    guard.unlock();
    return jobs_changed_.notify_one();
  }
  guard.unlock();
  start_thread([self = shared_from_this(), job = std::move(job)]() mutable {
    for (; job; job = self->next_job()) std::exchange(job, nullptr)();
  });
}

std::function<void()> Session::next_job() {
  std::unique_lock guard(jobs_mutex_);
  if (idle_threads_ >= jobs_.size() + kMaxIdleThreads) return nullptr;
  ++idle_threads_;
  jobs_changed_.wait_for(guard, kMaxIdleTime, [this] { return !jobs_.empty() || !keeps_threads_; });
  --idle_threads_;
  if (jobs_.empty()) return nullptr;
  std::function<void()> job = std::move(jobs_.front());
  jobs_.pop_front();
  return job;
}

std::shared_ptr<const Connection> Session::connection() {
  const std::scoped_lock guard(connection_mutex_);
  if (is_closed_) throw Error(Errc::closed, "the connection is closed");
  if (connection_) return connection_;
  ConnectOptions options = options_;
  options.log = [](LogLevel level, std::string_view message) { Table::instance().log(level, message); };
  connection_ = std::make_shared<const Connection>(connect(servers_, options));
  return connection_;
}

std::shared_ptr<const Connection> Session::ready_connection() {
  if (!early_calls_.is_idle()) return nullptr;
  const std::unique_lock guard(connection_mutex_, std::try_to_lock);
  return guard ? connection_ : nullptr;
}

void Session::close() {
  {
    const std::scoped_lock guard(jobs_mutex_);
    keeps_threads_ = false;
    jobs_changed_.notify_all();
  }
  std::unique_lock guard(connection_mutex_);
  is_closed_ = true;
  const auto closing = std::exchange(connection_, nullptr);
  guard.unlock();
  if (closing) closing->close();
}

std::shared_ptr<const Connection> connection_of(uint64_t handle) {
  const auto op = Table::instance().operation(handle);
  if (!op || !op->session()) throw Error(Errc::closed, "the connection is closed");
  return op->session()->connection();
}

}  // namespace paddock::python
