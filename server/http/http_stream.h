// HttpStream: the bytes of one HTTP connection, plain or in TLS, and the deadline for them.
//
// All operations end in one type of handler. Asio compiles an operation anew for each type, and the
// operations of TLS are large.
//
// Owner: an HttpSession, which the handlers keep alive. The server's thread.
// Failure: an operation that passes the deadline closes the connection and ends with an error.
#pragma once

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/buffers_prefix.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>

namespace paddock::http {

class HttpStream {
 public:
  using Error = boost::system::error_code;
  using Done = std::function<void(const Error&, size_t bytes)>;
  using executor_type = boost::asio::any_io_executor;

  explicit HttpStream(boost::asio::ip::tcp::socket socket) : plain_(std::move(socket)) {}

  executor_type get_executor() { return lowest().get_executor(); }
  boost::asio::ip::tcp::socket& socket() { return lowest().socket(); }
  bool is_secured() const { return secured_.has_value(); }

  // The deadline holds for the operations that begin after this call.
  void expires_after(std::chrono::milliseconds patience) { lowest().expires_after(patience); }
  void expires_never() { lowest().expires_never(); }

  // Takes over `tls` and shakes hands as the server. `heard`: bytes that were read already; `done` learns
  // how many of them the handshake has used.
  void secure(SSL* tls, boost::asio::const_buffer heard, Done done);
  void read_some(boost::asio::mutable_buffer into, Done done);
  void write_some(const std::array<boost::asio::const_buffer, 2>& bytes, Done done);
  // Requires: is_secured().
  void end_tls(Done done);
  // The client sees the end of the stream. Later reads take the bytes as they come, without TLS.
  void end_sending();
  void close() { lowest().close(); }

  // For Beast, whose handlers can be moved but not copied.
  template <class Buffers, class Handler>
  void async_read_some(const Buffers& into, Handler handler) {
    const auto held = std::make_shared<Handler>(std::move(handler));
    read_some(boost::beast::buffers_front(into),
              [held](const Error& error, size_t bytes) { (*held)(error, bytes); });
  }

 private:
  using Plain = boost::beast::tcp_stream;

  Plain& lowest() { return secured_ ? secured_->next_layer() : plain_; }

  Plain plain_;  // moved into `secured_` once that is there
  std::optional<boost::asio::ssl::stream<Plain>> secured_;
  bool has_ended_sending_ = false;
};

}  // namespace paddock::http
