#include "server/net/stream.h"

namespace paddock::net {

// If the context cannot take the socket, it is closed, and the first operation on the stream fails.
Stream::Stream(boost::asio::io_context& io, DetachedStream detached) : socket_(io) {
  using boost::asio::ip::tcp;
  Error error;
  socket_.assign(detached.is_v6_ ? tcp::v6() : tcp::v4(), detached.descriptor_, error);
  if (error) return;
  detached.descriptor_ = -1;
  tls_ = std::move(detached.tls_);
  socket_.non_blocking(true, error);
}

DetachedStream Stream::detach() {
  Error error;
  const bool is_v6 = socket_.local_endpoint(error).address().is_v6();
  if (!socket_.non_blocking()) socket_.non_blocking(true, error);
  return {socket_.release(error), is_v6, std::move(tls_)};
}

}  // namespace paddock::net
