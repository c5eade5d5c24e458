#include "server/net/peers/election_greeting.h"

#include <array>
#include <boost/asio/buffer.hpp>
#include <chrono>

#include "protocol/quorum/shared_port.h"
#include "server/net/peer_text.h"
#include "server/net/peers/channel_request.h"
#include "server/net/peers/peer_handshake.h"

namespace paddock::net {

namespace asio = boost::asio;
using boost::system::error_code;

ElectionGreeting::ElectionGreeting(Stream stream)
    : stream_(std::move(stream)), deadline_(stream_.get_executor()) {}

void ElectionGreeting::start(int64_t timeout_ms, Done done) {
  done_ = std::move(done);
  deadline_.expires_after(std::chrono::milliseconds(timeout_ms));
  deadline_.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (!stopped) self->finish(make_fault("it did not identify itself in time"));
  });
  arm_read();
}

void ElectionGreeting::arm_read() {
  stream_.wait_readable([self = shared_from_this()](const error_code&) { self->on_readable(); });
}

void ElectionGreeting::on_readable() {
  if (!done_) return;
  std::array<char, 4096> space;
  error_code error;
  const size_t count = stream_.read_some(asio::buffer(space), error);
  if (error == asio::error::would_block || error == asio::error::interrupted) return arm_read();
  if (error && received_.empty() && stream_.tls() == nullptr) return finish(make_fault(FaultKind::closed, "{}", kSilentCaller));
  if (error) return finish(make_fault("it closed the connection before it identified itself"));
  received_.append(space.data(), count);
  if (stream_.tls() == nullptr && received_.front() == kFirstByteOfTls) {
    return finish(
        make_fault("it speaks TLS; check sslQuorum on both servers, and portUnification on this one"));
  }
  on_learner_ ? choose_channel() : read_hello();
}

void ElectionGreeting::choose_channel() {
  switch (quorum::classify_opening(received_)) {
    case quorum::Opening::incomplete:
      return arm_read();
    case quorum::Opening::election_request:
      on_learner_ = nullptr;
      received_.clear();
      return grant_channel(stream_) ? arm_read() : finish(make_fault(FaultKind::closed, "{}", kSilentCaller));
    case quorum::Opening::hello:
      on_learner_ = nullptr;
      return read_hello();
    case quorum::Opening::learner_request:
      return pass_learner({});
    case quorum::Opening::learner:
      return pass_learner(received_);
    case quorum::Opening::other_http:
      return finish(make_fault("it sent an HTTP request, as etcd does; only Paddock can use the peer port"));
  }
}

void ElectionGreeting::pass_learner(std::string_view received) {
  done_ = nullptr;
  deadline_.cancel();
  on_learner_(std::move(stream_), received);
}

void ElectionGreeting::read_hello() {
  auto hello = quorum::decode_hello(received_, consumed_);
  if (!hello) return finish(hello.fault());
  if (!*hello) return arm_read();
  finish(std::move(**hello));
}

void ElectionGreeting::finish(Result<quorum::ElectionHello> hello) {
  const Done done = std::exchange(done_, nullptr);
  if (!done) return;
  deadline_.cancel();
  done(std::move(hello), std::move(stream_), std::string_view(received_).substr(consumed_));
}

void ElectionGreeting::close() {
  done_ = nullptr;
  deadline_.cancel();
  stream_.close();
}

}  // namespace paddock::net
