#include "server/http/http_stream.h"

namespace paddock::http {

void HttpStream::secure(SSL* tls, boost::asio::const_buffer heard, Done done) {
  secured_.emplace(std::move(plain_), tls);
  secured_->async_handshake(boost::asio::ssl::stream_base::server, heard, std::move(done));
}

void HttpStream::read_some(boost::asio::mutable_buffer into, Done done) {
  if (secured_ && !has_ended_sending_) return secured_->async_read_some(into, std::move(done));
  lowest().async_read_some(into, std::move(done));
}

void HttpStream::write_some(const std::array<boost::asio::const_buffer, 2>& bytes, Done done) {
  if (secured_) return secured_->async_write_some(bytes, std::move(done));
  plain_.async_write_some(bytes, std::move(done));
}

void HttpStream::end_tls(Done done) {
  secured_->async_shutdown([done = std::move(done)](const Error& error) { done(error, 0); });
}

void HttpStream::end_sending() {
  has_ended_sending_ = true;
  Error ignored;
  lowest().socket().shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
}

}  // namespace paddock::http
