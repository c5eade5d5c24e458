#include "server/http/http_stream.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <utility>
#include <vector>

namespace paddock::http {

// Repeats its attempt until the socket no longer blocks. The pending wait for the socket owns it.
class HttpStream::Operation : public std::enable_shared_from_this<Operation> {
 public:
  Operation(std::shared_ptr<net::Stream> stream, Direction direction, Clock::time_point deadline,
            Attempt attempt, Done done)
      : stream_(std::move(stream)),
        direction_(direction),
        timer_(stream_->get_executor(), deadline),
        attempt_(std::move(attempt)),
        done_(std::move(done)) {}

  void attempt() {
    // A client that always has bytes ready would never meet the timer.
    if (Clock::now() >= timer_.expiry()) {
      stream_->close();
      return finish(boost::asio::error::timed_out, 0);
    }
    Error error;
    const size_t count = attempt_(*stream_, error);
    if (count > 0) return finish({}, count);
    if (error == boost::asio::error::would_block || error == boost::asio::error::interrupted) return wait();
    finish(error, 0);
  }

  void wait() {
    if (!std::exchange(is_timed_, true)) {
      timer_.async_wait([weak = weak_from_this()](const Error& cancelled) {
        if (const auto self = weak.lock(); self && !cancelled) self->stream_->close();
      });
    }
    const auto resume = [self = shared_from_this()](const Error& error) {
      error ? self->finish(error, 0) : self->attempt();
    };
    direction_ == Direction::in ? stream_->wait_readable(resume) : stream_->wait_writable(resume);
  }

 private:
  void finish(const Error& error, size_t count) {
    boost::asio::post(stream_->get_executor(),
                      [done = std::move(done_), error, count] { done(error, count); });
  }

  const std::shared_ptr<net::Stream> stream_;
  const Direction direction_;
  boost::asio::steady_timer timer_;
  const Attempt attempt_;
  Done done_;
  bool is_timed_ = false;
};

HttpStream::HttpStream(boost::asio::ip::tcp::socket socket)
    : stream_(std::make_shared<net::Stream>(std::move(socket))) {
  Error ignored;
  stream_->socket().non_blocking(true, ignored);
  // With TLS the head and the body of a response are separate writes.
  stream_->socket().set_option(boost::asio::ip::tcp::no_delay(true), ignored);
}

std::shared_ptr<HttpStream::Operation> HttpStream::make_operation(Direction direction, Attempt attempt,
                                                                  Done done) {
  return std::make_shared<Operation>(stream_, direction, deadline_, std::move(attempt), std::move(done));
}

void HttpStream::await_input(Done done) {
  const auto nothing = [](net::Stream&, Error&) { return size_t{0}; };
  make_operation(Direction::in, nothing, std::move(done))->wait();
}

void HttpStream::read_some(boost::asio::mutable_buffer into, Done done) {
  const auto read = [into](net::Stream& stream, Error& error) { return stream.read_some(into, error); };
  make_operation(Direction::in, read, std::move(done))->attempt();
}

void HttpStream::write_some(const std::array<boost::asio::const_buffer, 2>& bytes, Done done) {
  auto write = [buffers = std::vector(bytes.begin(), bytes.end())](net::Stream& stream, Error& error) {
    return stream.write_some(buffers, error);
  };
  make_operation(Direction::out, std::move(write), std::move(done))->attempt();
}

void HttpStream::end_tls(Done done) {
  const auto notify = [](net::Stream& stream, Error&) {
    stream.say_goodbye();
    return size_t{0};
  };
  make_operation(Direction::out, notify, std::move(done))->wait();
}

void HttpStream::end_sending() {
  Error ignored;
  stream_->socket().shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
}

}  // namespace paddock::http
