#include "server/net/peers/channel_request.h"

#include <array>
#include <chrono>
#include <utility>

#include "protocol/quorum/shared_port.h"
#include "server/net/tls/tls_advice.h"

namespace paddock::net {

namespace asio = boost::asio;
using boost::system::error_code;

ChannelRequest::ChannelRequest(Stream stream)
    : stream_(std::move(stream)), deadline_(stream_.get_executor()) {}

void ChannelRequest::start(std::string_view request, int64_t timeout_ms, Done done) {
  done_ = std::move(done);
  // The socket is new, so the request fits. The read reports a failure.
  error_code ignored;
  stream_.write_some(asio::buffer(request), ignored);
  deadline_.expires_after(std::chrono::milliseconds(timeout_ms));
  deadline_.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (!stopped) self->finish(Outcome::timed_out, "it accepts connections, but does not respond");
  });
  await_response();
}

void ChannelRequest::await_response() {
  stream_.wait_readable([self = shared_from_this()](const error_code&) { self->read_response(); });
}

void ChannelRequest::read_response() {
  constexpr const char* kOtherProgram = "another program responds on its peer port";
  if (!done_) return;
  std::array<char, 1024> space;
  error_code error;
  const size_t count = stream_.read_some(asio::buffer(space), error);
  if (error == asio::error::would_block || error == asio::error::interrupted) return await_response();
  if (error && !received_.empty()) return finish(Outcome::closed, kOtherProgram);
  if (error) {
    // With TLS 1.3, the rejection of this server's certificate arrives here.
    const bool has_reason = stream_.tls() != nullptr && error != asio::error::eof;
    return finish(Outcome::closed, has_reason ? with_advice(stream_.reason(error)) : "");
  }
  received_.append(space.data(), count);
  switch (quorum::classify_response(received_)) {
    case quorum::ChannelResponse::incomplete:
      return await_response();
    case quorum::ChannelResponse::granted:
      return finish(Outcome::granted, "");
    case quorum::ChannelResponse::etcd:
      return finish(Outcome::etcd, "etcd responds on its peer port, and cannot form a cluster with Paddock");
    case quorum::ChannelResponse::other:
      return finish(Outcome::closed, kOtherProgram);
  }
}

void ChannelRequest::finish(Outcome outcome, const std::string& reason) {
  const Done done = std::exchange(done_, nullptr);
  if (!done) return;
  deadline_.cancel();
  done(outcome, reason, std::move(stream_));
}

void ChannelRequest::cancel() {
  done_ = nullptr;
  deadline_.cancel();
  stream_.close();
}

bool grant_channel(Stream& stream) {
  error_code error;
  const size_t count = stream.write_some(asio::buffer(quorum::kChannelGranted), error);
  return !error && count == quorum::kChannelGranted.size();
}

}  // namespace paddock::net
