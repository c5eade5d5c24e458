// HttpStream: asynchronous reads and writes, with a deadline, on the net::Stream of one HTTP connection.
//
// Owner: an HttpSession, which the handlers keep alive. Threads: the server's thread. A handler is never
// called from within. One read and one write may be pending at a time. Failure: an operation that passes the
// deadline closes the connection and ends with an error.
#pragma once

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/buffers_prefix.hpp>
#include <chrono>
#include <functional>
#include <memory>

#include "server/net/stream.h"

namespace paddock::http {

class HttpStream {
 public:
  using Error = boost::system::error_code;
  using Done = std::function<void(const Error&, size_t bytes)>;
  using executor_type = boost::asio::any_io_executor;

  explicit HttpStream(boost::asio::ip::tcp::socket socket);

  executor_type get_executor() { return stream_->get_executor(); }
  boost::asio::ip::tcp::socket& socket() { return stream_->socket(); }
  bool is_secured() const { return stream_->tls() != nullptr; }
  // Continues with the result of net::accept_tls(), to which socket() was moved.
  void adopt(net::Stream stream) { *stream_ = std::move(stream); }

  // The deadline holds for the operations that begin after this call.
  void expires_after(std::chrono::milliseconds timeout) { deadline_ = Clock::now() + timeout; }
  void expires_never() { deadline_ = Clock::time_point::max(); }

  // Waits for the client's first bytes, or for its close, and reads nothing.
  void await_input(Done done);
  void read_some(boost::asio::mutable_buffer into, Done done);
  void write_some(const std::array<boost::asio::const_buffer, 2>& bytes, Done done);
  // Sends close_notify as soon as the socket has room for it.
  void end_tls(Done done);
  // The client sees the end of the stream. Reading remains possible.
  void end_sending();
  void close() { stream_->close(); }

  // For Beast, whose handlers can be moved but not copied.
  template <class Buffers, class Handler>
  void async_read_some(const Buffers& into, Handler handler) {
    const auto held = std::make_shared<Handler>(std::move(handler));
    read_some(boost::beast::buffers_front(into),
              [held](const Error& error, size_t bytes) { (*held)(error, bytes); });
  }

 private:
  using Clock = std::chrono::steady_clock;
  enum class Direction { in, out };
  // One non-blocking call, which returns the bytes that it has transferred.
  using Attempt = std::function<size_t(net::Stream&, Error&)>;
  class Operation;

  std::shared_ptr<Operation> make_operation(Direction direction, Attempt attempt, Done done);

  const std::shared_ptr<net::Stream> stream_;  // shared with the pending operations
  Clock::time_point deadline_ = Clock::time_point::max();
};

}  // namespace paddock::http
