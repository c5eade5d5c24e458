#include "server/net/peers/election_peer.h"

#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <chrono>

#include "protocol/quorum/address_check.h"
#include "protocol/quorum/shared_port.h"
#include "server/net/farewell.h"
#include "server/net/peer_text.h"
#include "server/net/peers/election_mesh.h"

namespace paddock::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr int64_t kMaxRestMs = 3000;
constexpr int64_t kUnverifiedRestMs = 500;
constexpr int64_t kFallbackConnectMs = 500;
constexpr auto kYoung = std::chrono::seconds(1);

// In one write: a Java server reads the address with a single call. The socket is new, so all of it fits.
bool say(Stream& stream, const std::string& hello) {
  error_code error;
  return stream.write_some(asio::buffer(hello), error) == hello.size() && !error;
}

// Behind a cut a message is sent again at ever longer intervals, and would still be on its way minutes after
// the cut is healed: a new connection is quicker.
void give_up_after(tcp::socket& socket, int64_t timeout_ms) {
  using UserTimeout = asio::detail::socket_option::integer<IPPROTO_TCP, TCP_USER_TIMEOUT>;
  error_code ignored;
  socket.set_option(UserTimeout(static_cast<int>(timeout_ms)), ignored);
}

// Nobody listens there now; a peer that is only silent says nothing.
bool is_answer(const error_code& error) {
  return error && error != asio::error::timed_out;
}

}  // namespace

std::string source_of(Stream& stream) {
  error_code gone;
  const tcp::endpoint remote = stream.socket().remote_endpoint(gone);
  return gone ? "" : unmapped(remote.address()).to_string();
}

ElectionPeer::ElectionPeer(asio::io_context& io, ServerId id, ElectionPeerOwner& owner)
    : io_(io), id_(id), owner_(&owner), first_rest_ms_(owner.options().first_rest_ms), rest_timer_(io) {}

// A message may wait for a place to go to.
void ElectionPeer::set_addresses(std::vector<PeerAddress> addresses) {
  addresses_ = std::move(addresses);
  want_connection();
}

void ElectionPeer::send(std::string frame) {
  if (connection_) {
    last_sent_ = frame;
    if (!waiting_.empty()) waiting_ = frame;  // the peer has not admitted this connection yet
    return connection_->send(owner_->with_locations(std::move(frame)));
  }
  waiting_ = std::move(frame);
  want_connection();
}

// --- Dialling

void ElectionPeer::want_connection() {
  if (!waiting_.empty() && is_idle() && has_addresses()) dial();
}

void ElectionPeer::dial() {
  attempt_ = {Clock::now()};
  for (const PeerAddress& address : addresses_) {
    if (address.shared_port != 0) attempt_.shared.push_back({address.host, address.shared_port});
  }
  connect(attempt_.shared.empty() ? addresses_ : attempt_.shared, owner_->options().connect_timeout_ms);
}

// A firewall may drop packets to the election port, so this waits little longer than the host took to
// respond.
void ElectionPeer::fall_back(std::string reason, bool is_down) {
  attempt_.shared.clear();
  attempt_.shared_failure = {std::move(reason), is_down};
  const int64_t taken_ms = (Clock::now() - attempt_.began) / std::chrono::milliseconds(1);
  connect(addresses_, std::min(kFallbackConnectMs + 2 * taken_ms, owner_->options().connect_timeout_ms));
}

void ElectionPeer::connect(const std::vector<PeerAddress>& addresses, int64_t timeout_ms) {
  dial_ = Dial::start(io_, addresses, timeout_ms,
                      [self = shared_from_this()](const error_code& error, tcp::socket socket) {
                        self->dialled(error, std::move(socket));
                      }, owner_->fallback_address(id_));
}

void ElectionPeer::dialled(const error_code& error, tcp::socket socket) {
  dial_.reset();
  if (connection_) return;  // it was quicker; without a hello this one means nothing
  if (is_answer(error) && !attempt_.shared.empty()) return fall_back(error.message(), true);
  if (error) {
    const Failure failure = attempt_.shared_failure.value_or(Failure{error.message(), is_answer(error)});
    owner_->peer_unreachable(id_, failure.reason);
    if (failure.is_down) owner_->peer_down(id_);
    return rest();
  }
  const auto& security = owner_->options().security;
  if (security && security->options().dials) return secure(Stream(std::move(socket)));
  request_channel(Stream(std::move(socket)));
}

void ElectionPeer::secure(Stream stream) {
  handshake_ = std::make_shared<PeerHandshake>(std::move(stream), owner_->options().security);
  handshake_->start_dialled(addresses_, [self = shared_from_this()](Status status, Stream secured) {
    self->handshake_.reset();
    if (self->connection_) return;  // as behind a dial
    if (status) return self->request_channel(std::move(secured));
    // A proxy accepts the connection even if the port behind it is closed.
    if (!self->attempt_.shared.empty()) return self->fall_back(status.fault().message, false);
    self->refused(status.fault());
  });
}

void ElectionPeer::request_channel(Stream stream) {
  if (attempt_.shared.empty()) return introduce(std::move(stream));
  channel_ = std::make_shared<ChannelRequest>(std::move(stream));
  channel_->start(quorum::kElectionRequest, owner_->options().connect_timeout_ms,
                  [self = shared_from_this()](auto outcome, const std::string& reason, Stream answered) {
                    self->channel_answered(outcome, reason, std::move(answered));
                  });
}

void ElectionPeer::channel_answered(ChannelRequest::Outcome outcome, const std::string& reason,
                                    Stream stream) {
  using Outcome = ChannelRequest::Outcome;
  channel_.reset();
  if (connection_) return;
  if (outcome == Outcome::granted) return introduce(std::move(stream));
  if (outcome == Outcome::closed)
    return fall_back(reason.empty() ? "it closed the connection; see its log" : reason, true);
  if (outcome == Outcome::timed_out) return fall_back(reason, false);
  owner_->peer_is_etcd(attempt_.shared.front());
  if (owner_ != nullptr) refused(Fault{reason});
}

void ElectionPeer::refused(const Fault& why) {
  owner_->peer_unreachable(id_, why.message);
  rest();
}

void ElectionPeer::introduce(Stream stream) {
  shares_port_ = !attempt_.shared.empty();
  if (!say(stream, owner_->hello())) return rest();
  const auto& logins = owner_->options().logins;
  if (logins && logins->logs_in) return log_in(std::move(stream));
  introduced(std::move(stream), {});
}

void ElectionPeer::log_in(Stream stream) {
  login_ = std::make_shared<PeerLogin>(std::move(stream), owner_->options().logins);
  login_->start_dialled(addresses_.front().host, [self = shared_from_this()](Result<LoggedIn> result) {
    self->login_.reset();
    if (self->connection_) return;  // as behind a dial
    if (result) return self->introduced(std::move(result->stream), result->behind);
    self->refused(result.fault());
  });
}

void ElectionPeer::introduced(Stream stream, std::string_view received) {
  if (id_ < owner_->options().self) return adopt(std::move(stream), received);
  // The larger id calls back, now that it knows of us.
  if (owner_->options().verifies_addresses || owner_->identifies_process()) {
    request_call(std::move(stream), received);
  } else {
    Farewell::to(std::move(stream));
  }
  rest();
}

// A peer that refuses this server cannot call it back, so it answers on this connection.
void ElectionPeer::request_call(Stream stream, std::string_view received) {
  if (request_) request_->close();
  const auto on_message = [self = weak_from_this()](std::string_view body) {
    if (const auto peer = self.lock(); peer && !peer->connection_) peer->take_refusal(body);
  };
  request_ = std::make_shared<ElectionConnection>(
      std::move(stream), ElectionConnection::Listener{on_message, [](const std::string&) {}});
  if (owner_->identifies_process()) request_->send(owner_->with_locations(waiting_));
  request_->start(received);
}

void ElectionPeer::read_request(Stream stream, std::string_view received) {
  if (request_) request_->close();
  const auto on_message = [self = weak_from_this(), source = source_of(stream)](std::string_view body) {
    const auto peer = self.lock();
    if (!peer) return;
    peer->request_->close();
    peer->owner_->peer_request(peer->id_, body, source);
  };
  request_ = std::make_shared<ElectionConnection>(
      std::move(stream), ElectionConnection::Listener{on_message, [](const std::string&) {}});
  request_->start(received);
}

bool ElectionPeer::take_refusal(std::string_view body) {
  const auto refusal = quorum::decode_refusal(body);
  if (!refusal) return false;
  // An unverified server may stop looking, but must keep calling until its name resolves to it.
  if (refusal->is_pending()) rest_ms_ = std::min(rest_ms_, kUnverifiedRestMs / 2);
  if (waiting_.empty()) waiting_ = last_sent_;
  owner_->peer_refuses(id_, *refusal);
  return true;
}

// A message waits, and the next attempt with it.
void ElectionPeer::rest() {
  resting_ = true;
  rest_ms_ = std::max(std::min(rest_ms_ * 2, kMaxRestMs), first_rest_ms_);
  rest_timer_.expires_after(std::chrono::milliseconds(rest_ms_));
  rest_timer_.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (stopped || self->owner_ == nullptr) return;
    self->resting_ = false;
    self->want_connection();
  });
}

// Two servers that dial each other at once both succeed: a young connection is the one that the other was
// asking for when it did not know of it yet. Of a process that died the system would have told us.
void ElectionPeer::call_back() {
  // The peer has started since its shared port failed.
  if (dial_ && attempt_.shared_failure && shares_port_) std::exchange(dial_, nullptr)->cancel();
  if (is_dialling() || (connection_ && Clock::now() - connected_at_ < kYoung)) return;
  if (connection_) connection_->close();
  connection_.reset();
  rest_timer_.cancel();
  resting_ = false;
  rest_ms_ = 0;
  if (waiting_.empty()) waiting_ = last_sent_;
  dial();
}

void ElectionPeer::retry() {
  if (connection_) return;
  if (dial_) std::exchange(dial_, nullptr)->cancel();
  call_back();
}

void ElectionPeer::reconnect() {
  // Posted, because the caller may be carrying out the engine's work.
  if (connection_) {
    asio::post(io_, [self = shared_from_this()] {
      if (self->owner_ != nullptr && !self->connection_) self->owner_->peer_down(self->id_);
    });
  }
  hang_up();
  call_back();
}

// --- The connection

void ElectionPeer::adopt(Stream stream, std::string_view received) {
  if (connection_) connection_->close();
  rest_timer_.cancel();
  resting_ = false;
  heard_ = false;
  connected_at_ = Clock::now();
  source_ = source_of(stream);
  give_up_after(stream.socket(), owner_->options().connect_timeout_ms);
  const auto self = weak_from_this();
  connection_ = std::make_shared<ElectionConnection>(
      std::move(stream), ElectionConnection::Listener{[self](std::string_view body) {
                                                        if (const auto peer = self.lock()) peer->heard(body);
                                                      },
                                                      [self](const std::string& why) {
                                                        if (const auto peer = self.lock())
                                                          peer->connection_lost(why);
                                                      }});
  owner_->peer_up(id_);
  if (waiting_.empty()) waiting_ = last_sent_;
  if (!waiting_.empty()) send(std::exchange(waiting_, {}));
  if (const auto connection = connection_) connection->start(received);
}

void ElectionPeer::heard(std::string_view body) {
  if (owner_ == nullptr || take_refusal(body)) return;
  heard_ = true;
  waiting_.clear();
  rest_ms_ = 0;
  refusal_.clear();
  owner_->peer_message(id_, body);
}

// With TLS 1.3 whoever has dialled is done before its certificate is looked at, so a refusal comes as a loss.
void ElectionPeer::connection_lost(const std::string& why) {
  connection_.reset();
  if (owner_ == nullptr) return;
  if (!heard_ && !why.empty() && std::exchange(refusal_, why) != why) owner_->peer_unreachable(id_, why);
  owner_->peer_down(id_);
  if (!heard_) return rest();
  want_connection();
}

void ElectionPeer::leave() {
  owner_ = nullptr;
  hang_up();
}

void ElectionPeer::hang_up() {
  rest_timer_.cancel();
  if (dial_) dial_->cancel();
  if (handshake_) handshake_->cancel();
  if (channel_) channel_->cancel();
  if (login_) login_->cancel();
  if (request_) request_->close();
  if (connection_) connection_->close();
  dial_.reset();
  handshake_.reset();
  channel_.reset();
  login_.reset();
  connection_.reset();
}

}  // namespace paddock::net
