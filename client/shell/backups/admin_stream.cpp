#include "client/shell/backups/admin_stream.h"

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <optional>

#include "protocol/errands/resolver.h"

namespace paddock::client::shell {

struct AdminStream::Connection {
  // The handler of every operation: one type, so that Asio's templates are compiled once.
  struct Done {
    Connection* connection;
    void operator()(const Error& error, size_t bytes = 0) const {
      connection->error = error;
      connection->bytes = bytes;
    }
    void operator()(const Error& error, const boost::asio::ip::tcp::endpoint&) const { (*this)(error); }
  };

  // Runs the operation that was started to its end.
  Error finish(std::chrono::seconds patience) {
    io.restart();
    io.run_for(patience);
    if (io.stopped()) return error;
    Error ignored;
    socket.close(ignored);
    io.run();
    return boost::asio::error::timed_out;
  }

  boost::asio::io_context io;
  boost::asio::ip::tcp::socket socket{io};
  std::optional<boost::asio::ssl::stream<boost::asio::ip::tcp::socket&>> tls;
  // The results of the last operation
  Error error;
  size_t bytes = 0;
};

AdminStream::AdminStream() = default;
AdminStream::~AdminStream() = default;

Status AdminStream::connect(const HostPort& server, const TlsContext& tls, bool verify_host) {
  connection_ = std::make_unique<Connection>();
  Connection& link = *connection_;
  Error error;
  const auto found = errands::resolve_within(patience_, server.host, server.port, error);
  if (error) return Fault{error.message()};
  boost::asio::async_connect(link.socket, found, Connection::Done{&link});
  if ((error = link.finish(patience_))) return Fault{error.message()};
  if (!tls) return ok_status();

  SSL_CTX_up_ref(tls.get());  // Asio's wrapper gives one back
  boost::asio::ssl::context context(tls.get());
  link.tls.emplace(link.socket, context);
  expect_server(link.tls->native_handle(), server.host, verify_host);
  link.tls->async_handshake(boost::asio::ssl::stream_base::client, Connection::Done{&link});
  if (!(error = link.finish(patience_))) return ok_status();
  const long verified = SSL_get_verify_result(link.tls->native_handle());
  if (verified != X509_V_OK) return Fault{refused_certificate(verified)};
  return make_fault("the TLS handshake fails: {}", error.message());
}

AdminStream::Error AdminStream::write(std::string_view bytes) {
  Connection& link = *connection_;
  if (link.tls) {
    boost::asio::async_write(*link.tls, boost::asio::buffer(bytes), Connection::Done{&link});
  } else {
    boost::asio::async_write(link.socket, boost::asio::buffer(bytes), Connection::Done{&link});
  }
  return link.finish(patience_);
}

size_t AdminStream::read(boost::asio::mutable_buffer buffer, Error& error) {
  Connection& link = *connection_;
  if (link.tls) {
    link.tls->async_read_some(buffer, Connection::Done{&link});
  } else {
    link.socket.async_read_some(buffer, Connection::Done{&link});
  }
  error = link.finish(patience_);
  return error ? 0 : link.bytes;
}

}  // namespace paddock::client::shell
