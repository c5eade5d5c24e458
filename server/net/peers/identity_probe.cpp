#include "server/net/peers/identity_probe.h"

#include <boost/asio/post.hpp>
#include <chrono>
#include <limits>
#include <utility>

#include "protocol/quorum/address_check.h"

namespace paddock::net {

IdentityProbe::IdentityProbe(boost::asio::io_context& io, ElectionMeshOptions options)
    : io_(io),
      options_(std::move(options)),
      hello_(quorum::encode_hello({options_.self, std::string(quorum::kProbeAddress)})),
      deadline_(io) {}

void IdentityProbe::start(std::vector<PeerAddress> addresses, int64_t timeout_ms, Done done) {
  // An ElectionPeer keeps the connection that it has opened to a smaller id.
  constexpr ServerId kProbedPeer{std::numeric_limits<int64_t>::min()};
  done_ = std::move(done);
  ElectionPeerOwner& owner = *this;
  peer_ = std::make_shared<ElectionPeer>(io_, kProbedPeer, owner);
  peer_->set_addresses(std::move(addresses));
  peer_->call_back();
  deadline_.expires_after(std::chrono::milliseconds(timeout_ms));
  deadline_.async_wait([self = shared_from_this()](const auto& stopped) {
    if (!stopped) self->finish(make_fault("no response"));
  });
}

void IdentityProbe::peer_message(ServerId /*peer*/, std::string_view body) {
  constexpr int64_t kUnknownInstance = -1;  // no process draws it
  finish(quorum::decode_identity(body).value_or(kUnknownInstance));
}

void IdentityProbe::peer_down(ServerId /*peer*/) {
  finish(make_fault("the connection was closed"));
}

void IdentityProbe::peer_unreachable(ServerId /*peer*/, const std::string& why) {
  finish(make_fault("{}", why));
}

// The peer cannot be closed from within its own callback. The first result applies.
void IdentityProbe::finish(const Result<int64_t>& found) {
  boost::asio::post(io_, [self = shared_from_this(), found] {
    const Done done = std::move(self->done_);
    self->cancel();
    if (done) done(found);
  });
}

void IdentityProbe::cancel() {
  done_ = nullptr;
  deadline_.cancel();
  if (const auto peer = std::exchange(peer_, nullptr)) peer->leave();
}

}  // namespace paddock::net
