// Limits: how long the caller of an operation wants to wait for it. A limit that is reached completes the
// operation with operation_timeout: what was sent by then may still happen, and nothing else.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>

#include "client/client.h"

namespace paddock::client {

// A point in time, so that one limit is shared by all the waiting that an operation consists of.
class Deadline {
 public:
  using Clock = std::chrono::steady_clock;

  static Deadline never() { return Deadline(Clock::time_point::max()); }
  static Deadline in_ms(int64_t ms) { return in(std::chrono::milliseconds(ms)); }
  // A duration of more than a century, such as hours::max(), means never.
  template <class Rep, class Period>
  static Deadline in(std::chrono::duration<Rep, Period> timeout) {
    const double seconds = std::chrono::duration<double>(timeout).count();
    if (seconds > 100 * 365 * 86400.0) return never();
    if (!(seconds > 0)) return Deadline(Clock::now());
    return Deadline(Clock::now() + std::chrono::ceil<Clock::duration>(timeout));
  }
  static Deadline until(Clock::time_point time) { return Deadline(time); }

  bool is_never() const { return at_ == Clock::time_point::max(); }
  bool passed() const { return !is_never() && Clock::now() >= at_; }
  Clock::time_point at() const { return at_; }

 private:
  explicit Deadline(Clock::time_point at) : at_(at) {}
  Clock::time_point at_;
};

struct Limits {
  // Constructors, because gcc 12 destroys the temporary of an aggregate twice in a co_await expression.
  Limits() = default;
  Limits(Deadline until) : deadline(until) {}
  Limits(Deadline until, std::stop_token token) : deadline(until), stop(std::move(token)) {}
  Limits(std::stop_token token) : stop(std::move(token)) {}
  // The time runs from the construction of the Limits, not from the start of the operation.
  template <class Rep, class Period>
  Limits(std::chrono::duration<Rep, Period> timeout, std::stop_token token = {})
      : deadline(Deadline::in(timeout)), stop(std::move(token)) {}

  Deadline deadline = Deadline::never();
  std::stop_token stop;  // the caller's wish to give up; may come from any thread

  bool none() const { return deadline.is_never() && !stop.stop_possible(); }
  bool reached() const { return stop.stop_requested() || deadline.passed(); }
  // For the Outcome of an operation that these limits may have ended. If neither limit is reached, Asio has
  // cancelled it.
  Cause cause() const {
    return deadline.passed() && !stop.stop_requested() ? Cause::deadline : Cause::cancelled;
  }
};

// Begins an operation: `start(Client&, Callback<T>)`. `done` is called once: with the outcome or, should a
// limit be reached before, with operation_timeout.
template <class T, class Start>
void begin_limited(Client& client, const Limits& limits, Callback<T> done, const Start& start) {
  struct Race {
    explicit Race(const boost::asio::any_io_executor& on) : timer(on) {}
    void finish(Outcome<T> outcome) {
      const auto winner = std::exchange(done, nullptr);
      if (!winner) return;
      timer.cancel();
      on_stop.reset();
      winner(std::move(outcome));
    }
    void give_up(Cause cause) {
      if (done) withdraw();
      finish({ErrorCode::operation_timeout, {}, cause});
    }
    Callback<T> done;
    std::function<void()> withdraw;
    boost::asio::steady_timer timer;
    std::optional<std::stop_callback<std::function<void()>>> on_stop;
  };
  if (limits.none()) return start(client, std::move(done));
  const auto executor = client.executor();
  auto race = std::make_shared<Race>(executor);
  race->done = std::move(done);
  start(client, Callback<T>([race](Outcome<T> outcome) { race->finish(std::move(outcome)); }));
  race->withdraw = client.withdrawal();
  if (!limits.deadline.is_never()) {
    race->timer.expires_at(limits.deadline.at());
    race->timer.async_wait([race](const boost::system::error_code& err) {
      if (!err) race->give_up(Cause::deadline);
    });
  }
  // Weak: the callback lives in the race itself.
  race->on_stop.emplace(limits.stop, [executor, weak = std::weak_ptr<Race>(race)] {
    boost::asio::post(executor, [weak] {
      if (const auto asked = weak.lock()) asked->give_up(Cause::cancelled);
    });
  });
}

}  // namespace paddock::client
