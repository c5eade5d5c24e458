#include "protocol/errands/address_race.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

namespace paddock::errands {
namespace {

class AddressRace : public std::enable_shared_from_this<AddressRace> {
 public:
  using Tcp = boost::asio::ip::tcp;
  using Error = boost::system::error_code;

  AddressRace(const boost::asio::any_io_executor& executor, const std::vector<Tcp::endpoint>& endpoints,
              RaceDone done)
      : timer_(executor), done_(std::move(done)) {
    attempts_.reserve(endpoints.size());
    for (const Tcp::endpoint& endpoint : endpoints) attempts_.push_back({endpoint, Tcp::socket(executor)});
  }

  void start_next() {
    connect(attempts_[started_++]);
    if (attempts_.size() > 1) step_later();
  }

  // `done_` may own the caller, so it is released only with the pending operations.
  void cancel() {
    has_ended_ = true;
    timer_.cancel();
    for (Attempt& attempt : attempts_) close(attempt.socket);
  }

 private:
  // Time is counted in steps, so that a pause of the process does not use up the wait.
  static constexpr std::chrono::milliseconds kStep{25};
  static constexpr int kStepsAfterRefusal = 20;

  struct Attempt {
    Tcp::endpoint endpoint;
    Tcp::socket socket;
    Error error = {};  // of its last failure
  };

  // A free port of the ephemeral range may be given to the socket that dials it.
  static bool is_connected_to_itself(const Tcp::socket& socket) {
    Error here;
    Error there;
    return socket.local_endpoint(here) == socket.remote_endpoint(there) && !here && !there;
  }

  // Asio's own open() does not set close-on-exec.
  static Error open(Attempt& attempt) {
    const int descriptor =
        ::socket(attempt.endpoint.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, IPPROTO_TCP);
    if (descriptor < 0) return {errno, boost::system::system_category()};
    Error error;
    attempt.socket.assign(attempt.endpoint.protocol(), descriptor, error);
    if (error) ::close(descriptor);
    return error;
  }

  // A forked child closes another file, or Asio would remove the socket from the parent's epoll set.
  void close(Tcp::socket& socket) const {
    if (socket.is_open() && process_ != ::getpid()) {
      const int other = ::open("/", O_PATH | O_CLOEXEC);
      ::dup3(other, socket.native_handle(), O_CLOEXEC);
      ::close(other);
    }
    Error ignored;
    socket.close(ignored);
  }

  void connect(Attempt& attempt) {
    const auto done = [self = shared_from_this(), &attempt](const Error& error) {
      if (!self->has_ended_) self->take_result(attempt, error);
    };
    const Error error = open(attempt);
    if (!error) return attempt.socket.async_connect(attempt.endpoint, done);
    attempt.error = error;
    boost::asio::post(timer_.get_executor(), [done, error] { done(error); });
  }

  void take_result(Attempt& attempt, Error error) {
    if (!error && is_connected_to_itself(attempt.socket)) error = boost::asio::error::connection_refused;
    if (!error) return finish(error, std::move(attempt.socket));
    close(attempt.socket);
    attempt.error = error;
    // A distant host gets two more round trips.
    if (error == boost::asio::error::connection_refused && !steps_left_)
      steps_left_ = kStepsAfterRefusal + 2 * steps_;
    if (started_ < attempts_.size()) return start_next();
    if (std::ranges::all_of(attempts_, [](const Attempt& each) { return each.error.failed(); })) fail();
  }

  void step_later() {
    timer_.expires_after(kStep);
    timer_.async_wait([self = shared_from_this()](const Error& stopped) {
      if (!stopped && !self->has_ended_) self->step();
    });
  }

  void step() {
    ++steps_;
    if (started_ < attempts_.size()) return start_next();
    if (steps_left_ && --*steps_left_ < 0) return fail();
    for (Attempt& attempt : attempts_) {
      if (attempt.error == boost::asio::error::connection_refused && !attempt.socket.is_open())
        connect(attempt);
    }
    step_later();
  }

  void fail() {
    finish(steps_left_ ? Error(boost::asio::error::connection_refused) : attempts_.front().error,
           Tcp::socket(timer_.get_executor()));
  }

  void finish(const Error& error, Tcp::socket socket) {
    cancel();
    done_(error, std::move(socket));
  }

  boost::asio::steady_timer timer_;
  const RaceDone done_;
  const pid_t process_ = ::getpid();
  std::vector<Attempt> attempts_;
  size_t started_ = 0;
  int steps_ = 0;
  std::optional<int> steps_left_;  // set by the first refusal
  bool has_ended_ = false;
};

}  // namespace

CancelRace race_addresses(const boost::asio::any_io_executor& executor,
                          const std::vector<boost::asio::ip::tcp::endpoint>& endpoints, RaceDone done) {
  const auto race = std::make_shared<AddressRace>(executor, endpoints, std::move(done));
  race->start_next();
  return [weak = std::weak_ptr(race)] {
    if (const auto running = weak.lock()) running->cancel();
  };
}

}  // namespace paddock::errands
