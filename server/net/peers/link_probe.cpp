#include "server/net/peers/link_probe.h"

#include <chrono>
#include <limits>
#include <utility>

#include "protocol/quorum/address_check.h"

namespace paddock::net {

LinkProbe::LinkProbe(boost::asio::io_context& io, ElectionMeshOptions options, FallbackAddress fallback)
    : io_(io),
      options_(std::move(options)),
      fallback_(std::move(fallback)),
      hello_(quorum::encode_hello({options_.self, std::string(quorum::kProbeAddress)})),
      deadline_(io) {}

LinkProbe::~LinkProbe() {
  if (peer_) peer_->leave();
  if (dial_) dial_->cancel();
  if (handshake_) handshake_->cancel();
  if (connection_) connection_->close();
}

void LinkProbe::start(const std::vector<PeerAddress>& addresses, Depth depth) {
  constexpr int64_t kResponseMs = 5000;
  finish_after(options_.connect_timeout_ms + kResponseMs,
               {"it accepts connections, but the response timed out"});
  if (depth == Depth::identity) {
    // An ElectionPeer keeps the connection that it has opened to a smaller id.
    ElectionPeerOwner& owner = *this;
    peer_ = std::make_shared<ElectionPeer>(io_, ServerId{std::numeric_limits<int64_t>::min()}, owner);
    peer_->set_addresses(addresses);
    return peer_->call_back();
  }
  std::vector<PeerAddress> ports = addresses;
  for (const PeerAddress& address : addresses) {
    if (address.shared_port != 0) ports.push_back({address.host, address.shared_port});
  }
  const bool uses_tls = depth == Depth::handshake && options_.security && options_.security->options().dials;
  const auto dialled = [this, addresses, uses_tls](const boost::system::error_code& error,
                                                   boost::asio::ip::tcp::socket socket) {
    if (error) return finish({error.message(), error == boost::asio::error::connection_refused});
    uses_tls ? secure(Stream(std::move(socket)), addresses) : finish({});
  };
  dial_ = Dial::start(io_, ports, options_.connect_timeout_ms, dialled, fallback_);
}

void LinkProbe::secure(Stream stream, const std::vector<PeerAddress>& addresses) {
  handshake_ = std::make_shared<PeerHandshake>(std::move(stream), options_.security);
  handshake_->start_dialled(addresses, [this](const Status& status, Stream secured) {
    handshake_.reset();
    status ? await_rejection(std::move(secured)) : finish({status.fault().message});
  });
}

// With TLS 1.3, the peer examines this server's certificate after the handshake is complete here.
void LinkProbe::await_rejection(Stream stream) {
  constexpr int64_t kRejectionMs = 1000;
  finish_after(kRejectionMs, {});
  const auto on_lost = [this](const std::string& why) { finish({why}); };
  connection_ = std::make_shared<ElectionConnection>(
      std::move(stream), ElectionConnection::Listener{[](std::string_view) {}, on_lost});
  connection_->start({});
}

void LinkProbe::peer_message(ServerId /*peer*/, std::string_view body) {
  const std::optional<int64_t> instance = quorum::decode_identity(body);
  finish({instance ? "" : "another program answers there", false, instance});
}

void LinkProbe::finish_after(int64_t ms, Outcome outcome) {
  deadline_.expires_after(std::chrono::milliseconds(ms));
  deadline_.async_wait([weak = weak_from_this(), outcome = std::move(outcome)](const auto& stopped) {
    if (const auto self = weak.lock(); self && !stopped) self->finish(outcome);
  });
}

void LinkProbe::finish(Outcome outcome) {
  if (!outcome_) outcome_ = std::move(outcome);
}

}  // namespace paddock::net
