#include "server/net/peers/election_mesh.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <charconv>
#include <chrono>
#include <limits>
#include <list>
#include <optional>
#include <random>

#include "protocol/base/host_port.h"
#include "protocol/errands/name_look_ups.h"
#include "protocol/quorum/address_check.h"
#include "protocol/quorum/shared_port.h"
#include "server/net/farewell.h"
#include "server/net/peer_text.h"
#include "server/net/peers/address_verifier.h"
#include "server/net/peers/election_greeting.h"
#include "server/net/peers/election_listeners.h"
#include "server/net/peers/election_peer.h"
#include "server/net/peers/peer_handshake.h"
#include "server/net/peers/peer_locator.h"
#include "server/net/peers/peer_login.h"
#include "server/net/peers/peer_security.h"
#include "server/net/remark_pace.h"

namespace paddock::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// What an observer without an id says; it gets one that nobody has.
constexpr ServerId kNobody{std::numeric_limits<int64_t>::max()};

int64_t draw_instance() {
  std::random_device source;
  return std::uniform_int_distribution<int64_t>()(source);
}

std::string hello_of(const ElectionMeshOptions& options, const quorum::MemberClaim& claim) {
  std::string address = options.own.empty() ? "" : text_of(options.own.front());
  if (!options.own.empty() && options.own.front().shared_port != 0)
    address += quorum::shared_port_suffix(options.own.front().shared_port);
  if (options.verifies_addresses) address += quorum::claim_suffix(claim);
  return quorum::encode_hello({options.self, address});
}

// The socket is new, so a short frame fits. If it is lost, the caller tries again.
void answer(Stream& stream, const std::string& frame) {
  error_code ignored;
  if (!frame.empty()) stream.write_some(asio::buffer(frame), ignored);
}

void answer_and_close(Stream stream, const std::string& frame) {
  answer(stream, frame);
  Farewell::to(std::move(stream));
}

// The address of a hello: host:port, of which a wildcard is nowhere.
std::optional<PeerAddress> usable(std::string_view text) {
  text = text.substr(0, text.find('|'));
  const auto parts = split_host_port(text, HostEnd::last_colon);
  if (!parts || parts->host.empty()) return std::nullopt;
  PeerAddress address{std::string(parts->host), parse_port_number(parts->port.value_or("")).value_or(0)};
  if (address.port == 0) return std::nullopt;
  error_code no_number;
  const auto number = asio::ip::make_address(address.host, no_number);
  if (!no_number && number.is_unspecified()) return std::nullopt;
  return address;
}

bool is_among(const std::optional<PeerAddress>& address, const std::vector<PeerAddress>& configured) {
  return address && std::ranges::any_of(configured, [&](const PeerAddress& each) {
           return each.host == address->host && each.port == address->port;
         });
}

// Replaces the id with one that no configuration has. That id is negative, so the address must
// go unless the caller waits to be called back.
quorum::ElectionHello as_stranger(const quorum::ElectionHello& hello, ServerId self) {
  const ServerId id{INT32_MIN - (hello.server.value & INT32_MAX)};
  return {id, hello.server < self ? hello.address : ""};
}

}  // namespace

struct ElectionMesh::Impl : ElectionPeerOwner, std::enable_shared_from_this<Impl> {
  Impl(asio::io_context& io, const ElectionMeshOptions& options, ElectionHandler& handler)
      : io_(io), options_(options), handler_(handler), hello_(hello_of(options, claim_)) {}

  // --- ElectionPeerOwner
  const ElectionMeshOptions& options() const override { return options_; }
  const std::string& hello() const override { return hello_; }
  void peer_message(ServerId peer, std::string_view body) override;
  void peer_up(ServerId peer) override;
  void peer_down(ServerId peer) override;
  void peer_unreachable(ServerId peer, const std::string& why) override;
  void peer_refuses(ServerId peer, const quorum::Refusal& refusal) override;
  bool reports_location() const override;
  std::string with_locations(std::string frame) const override;
  void peer_request(ServerId peer, std::string_view body, const std::string& source) override;
  FallbackAddress fallback_address(ServerId peer) const override;
  void peer_is_etcd(const PeerAddress& address) override { handler_.on_etcd_found(address); }

  Status listen();
  void accept(tcp::socket socket, bool is_shared);
  void secure(const std::string& remote, Stream stream, bool is_shared);
  void greet(const std::string& remote, Stream stream, bool is_shared);
  void greeted(const std::string& remote, Result<quorum::ElectionHello> hello, Stream stream,
               std::string_view behind);
  bool has_later_config(const quorum::ElectionHello& hello) const;
  bool awaits_call_elsewhere(const quorum::ElectionHello& hello) const;
  void log_in(const std::string& remote, const quorum::ElectionHello& hello, Stream stream,
              std::string_view behind);
  void verify(const std::string& remote, const quorum::ElectionHello& hello, Stream stream,
              std::string_view behind);
  std::string refusal_frames(const quorum::ElectionHello& hello, const std::string& expected,
                             AddressVerifier::Outcome outcome) const;
  void welcome(const quorum::ElectionHello& hello, Stream stream, std::string_view behind);
  void dropped(const std::string& remote, const Fault& why);
  std::shared_ptr<ElectionPeer> peer(ServerId id);
  bool make_room_for_a_stranger();
  void set_peers(const std::map<ServerId, std::vector<PeerAddress>>& peers);
  void update_verifiers();
  void remember_addresses(ServerId peer) const;
  void refresh_addresses();
  bool take_locations(ServerId peer, quorum::Notification& message, const std::string& source, bool is_connected);
  void revoked(ServerId peer);
  void located(const quorum::Location& location, const std::string& host);
  void remark(const std::string& text);
  void schedule_batch();
  void shut();

  asio::io_context& io_;
  ElectionMeshOptions options_;  // the own addresses move
  ElectionHandler& handler_;
  quorum::MemberClaim claim_{draw_instance(), 0, true};
  std::string hello_;
  std::shared_ptr<ElectionListeners> listeners_;
  std::list<std::shared_ptr<PeerHandshake>> handshakes_;    // the oldest first
  std::list<std::shared_ptr<ElectionGreeting>> greetings_;  // likewise
  std::list<std::shared_ptr<PeerLogin>> logins_;            // likewise
  std::map<ServerId, std::shared_ptr<ElectionPeer>> peers_;
  std::map<ServerId, std::vector<PeerAddress>> configured_;
  std::map<ServerId, std::shared_ptr<AddressVerifier>> verifiers_;
  PeerLocator locator_{io_, options_, [this](const auto& location, const auto& host) { located(location, host); }};
  std::map<ServerId, int64_t> last_refused_;  // the instance whose refusal was logged
  std::map<ServerId, std::string> told_;  // the last remark about a peer
  RemarkPace pace_;                       // of what strangers cause
  asio::steady_timer refresh_timer_{io_};
  int64_t next_nobody_ = -1;
  bool batch_scheduled_ = false;
  bool shut_ = false;
};

// --- Listening

Status ElectionMesh::Impl::listen() {
  listeners_ = std::make_shared<ElectionListeners>(
      io_, [this](tcp::socket socket, bool is_shared) { accept(std::move(socket), is_shared); },
      [this](std::string_view text) { handler_.on_election_remark(text); });
  Status opened = listeners_->open(options_);
  if (!opened) listeners_.reset();
  return opened;
}

// --- Greetings

void ElectionMesh::Impl::accept(tcp::socket socket, bool is_shared) {
  error_code error;
  const std::string remote = endpoint_text(socket.remote_endpoint(error));
  if (error) return;
  socket.non_blocking(true, error);
  socket.set_option(tcp::no_delay(true), error);
  if (options_.keep_alive) socket.set_option(asio::socket_base::keep_alive(true), error);
  if (options_.security) return secure(remote, Stream(std::move(socket)), is_shared);
  greet(remote, Stream(std::move(socket)), is_shared);
}

void ElectionMesh::Impl::secure(const std::string& remote, Stream stream, bool is_shared) {
  if (handshakes_.size() >= options_.max_half_open) {
    handshakes_.front()->cancel();
    handshakes_.pop_front();
  }
  const auto handshake = std::make_shared<PeerHandshake>(std::move(stream), options_.security);
  handshakes_.push_back(handshake);
  const std::weak_ptr<PeerHandshake> weak = handshake;
  handshake->start_accepted([this, weak, remote, is_shared](Status status, Stream secured) {
    handshakes_.remove(weak.lock());
    if (status) return greet(remote, std::move(secured), is_shared);
    dropped(remote, status.fault());
  });
}

void ElectionMesh::Impl::greet(const std::string& remote, Stream stream, bool is_shared) {
  // A server's hello comes with its first packet, so whoever has waited longest is the least likely to be
  // one.
  if (greetings_.size() >= options_.max_half_open) {
    greetings_.front()->close();
    greetings_.pop_front();
  }
  const auto greeting = std::make_shared<ElectionGreeting>(std::move(stream));
  greetings_.push_back(greeting);
  const std::weak_ptr<ElectionGreeting> weak = greeting;
  if (is_shared) {
    greeting->accept_learners([this, weak](Stream learner, std::string_view received) {
      greetings_.remove(weak.lock());
      handler_.on_learner(std::move(learner), received);
    });
  }
  greeting->start(options_.hello_timeout_ms,
                  [this, weak, remote](auto hello, Stream known, std::string_view behind) {
                    greetings_.remove(weak.lock());
                    greeted(remote, std::move(hello), std::move(known), behind);
                  });
}

void ElectionMesh::Impl::greeted(const std::string& remote, Result<quorum::ElectionHello> hello,
                                 Stream stream, std::string_view behind) {
  if (!hello) return dropped(remote, hello.fault());
  bool has_other_certificate = false;
  if (stream.tls() != nullptr) {
    const auto verified = options_.security->verify_caller(hello->server, PeerProof::of(stream));
    has_other_certificate = !verified;
    if (!verified && !has_later_config(*hello)) {
      stream.end_gently();  // what it reads is that we have hung up, not that the network broke
      return dropped(remote, verified.fault());
    }
  }
  if (has_other_certificate || awaits_call_elsewhere(*hello)) *hello = as_stranger(*hello, options_.self);
  if (options_.logins) return log_in(remote, *hello, std::move(stream), behind);
  verify(remote, *hello, std::move(stream), behind);
}

bool ElectionMesh::Impl::has_later_config(const quorum::ElectionHello& hello) const {
  const auto claim = quorum::claim_in(hello.address);
  return options_.verifies_addresses && claim && claim->config_version > claim_.config_version;
}

bool ElectionMesh::Impl::awaits_call_elsewhere(const quorum::ElectionHello& hello) const {
  const auto known = configured_.find(hello.server);
  const auto address = usable(hello.address);
  if (known == configured_.end() || !address || options_.self < hello.server || !has_later_config(hello))
    return false;
  return !is_among(address, known->second);
}

void ElectionMesh::Impl::log_in(const std::string& remote, const quorum::ElectionHello& hello, Stream stream,
                                std::string_view behind) {
  if (logins_.size() >= options_.max_half_open) {
    logins_.front()->cancel();
    logins_.pop_front();
  }
  const auto login = std::make_shared<PeerLogin>(std::move(stream), options_.logins);
  logins_.push_back(login);
  const std::weak_ptr<PeerLogin> weak = login;
  login->start_accepted(behind, [this, weak, remote, hello](Result<LoggedIn> result) {
    logins_.remove(weak.lock());
    if (result) return verify(remote, hello, std::move(result->stream), result->behind);
    dropped(remote, result.fault());
  });
}

void ElectionMesh::Impl::verify(const std::string& remote, const quorum::ElectionHello& hello, Stream stream,
                                std::string_view behind) {
  if (hello.address == quorum::kProbeAddress)
    return answer_and_close(std::move(stream), quorum::encode_identity(claim_.instance));
  if (hello.address == quorum::kDirectoryAddress)
    return answer_and_close(std::move(stream), quorum::encode_directory_frame(handler_.member_directory()));
  const auto claim = quorum::claim_in(hello.address);
  const auto verifier = verifiers_.find(hello.server);
  // A later configuration may have moved the caller, and this server may have nobody else to learn it from.
  if (!claim || verifier == verifiers_.end() || claim->config_version > claim_.config_version)
    return welcome(hello, std::move(stream), behind);
  const auto held = std::make_shared<Stream>(std::move(stream));
  const PeerAddress& first = verifier->second->addresses().front();
  const std::string expected = text_of({first.host, first.shared_port != 0 ? first.shared_port : first.port});
  const int64_t instance = claim->instance;
  verifier->second->verify(instance, [=, this, received = std::string(behind)](auto outcome, const auto& reason) {
    if (outcome == AddressVerifier::Outcome::verified) return welcome(hello, std::move(*held), received);
    const std::string frames = refusal_frames(hello, expected, outcome);
    if (outcome == AddressVerifier::Outcome::slow) return answer(*held, frames);
    answer_and_close(std::move(*held), frames);
    if (last_refused_[hello.server] == instance || !pace_.allows()) return;
    last_refused_[hello.server] = instance;
    handler_.on_election_remark(
        fmt::format("refused {}, which claims to be server {} but was not found at {}: {}", remote,
                    hello.server.value, expected, reason));
  });
}

// Only a caller with the configured name can expect DNS to catch up.
std::string ElectionMesh::Impl::refusal_frames(const quorum::ElectionHello& hello, const std::string& expected,
                                               AddressVerifier::Outcome outcome) const {
  using Kind = quorum::Refusal::Kind;
  using Outcome = AddressVerifier::Outcome;
  const bool knows_all = quorum::claim_in(hello.address).value_or(quorum::MemberClaim{}).knows_all_refusals;
  std::string frames;
  const std::vector<PeerAddress>& configured = configured_.at(hello.server);
  if (knows_all && is_named(configured) && is_among(usable(hello.address), configured)) {
    const bool may_observe = outcome != Outcome::other_process && handler_.leads_without(hello.server);
    frames = quorum::encode_refusal({may_observe ? Kind::pending_at_leader : Kind::pending, expected});
  }
  if (outcome == Outcome::slow) return frames;
  const bool has_data = knows_all && handler_.has_data();
  return frames + quorum::encode_refusal({has_data ? Kind::refused_with_data : Kind::refused, expected});
}

void ElectionMesh::Impl::welcome(const quorum::ElectionHello& hello, Stream stream, std::string_view behind) {
  const ServerId id = hello.server == kNobody ? ServerId{next_nobody_--} : hello.server;
  if (id == options_.self) {
    return remark(fmt::format("another server also claims to be server {}; check myid on both", id.value));
  }
  const auto from = peer(id);
  if (!from) return;
  auto address = usable(hello.address);
  const int32_t shared_port = quorum::shared_port_in(hello.address);
  if (address) address->shared_port = shared_port;
  from->set_shares_port(shared_port != 0);
  // A smaller id has hung up and waits to be called, unless nobody could know where.
  const bool calls_back = id < options_.self && (from->has_addresses() || address);
  if (!calls_back) {
    from->adopt(std::move(stream), behind);
  } else if (locator_.tracks(id)) {
    from->read_request(std::move(stream), behind);
  }
  if (address && !configured_.contains(id)) from->set_addresses({*address});
  if (calls_back) from->call_back();
}

void ElectionMesh::Impl::dropped(const std::string& remote, const Fault& why) {
  if (why.kind == FaultKind::closed) return;
  remark(fmt::format("dropped the connection of {}: {}", remote, why.message));
}

// --- Peers

// Null if there are too many strangers.
std::shared_ptr<ElectionPeer> ElectionMesh::Impl::peer(ServerId id) {
  const auto found = peers_.find(id);
  if (found != peers_.end()) return found->second;
  const auto known = configured_.find(id);
  if (known == configured_.end() && !make_room_for_a_stranger()) return nullptr;
  const auto made = std::make_shared<ElectionPeer>(io_, id, *this);
  if (known != configured_.end()) made->set_addresses(known->second);
  return peers_.emplace(id, made).first->second;
}

bool ElectionMesh::Impl::make_room_for_a_stranger() {
  const auto is_stranger = [&](const auto& entry) { return !configured_.contains(entry.first); };
  if (static_cast<size_t>(std::count_if(peers_.begin(), peers_.end(), is_stranger)) < options_.max_strangers)
    return true;
  const auto idle = std::find_if(peers_.begin(), peers_.end(), [&](const auto& entry) {
    return is_stranger(entry) && entry.second->is_idle();
  });
  if (idle == peers_.end()) return false;
  idle->second->leave();
  told_.erase(idle->first);
  peers_.erase(idle);
  return true;
}

void ElectionMesh::Impl::set_peers(const std::map<ServerId, std::vector<PeerAddress>>& peers) {
  // A new member may take the address of a removed one, and must not receive what waits for that one.
  for (const auto& entry : configured_) {
    if (!options_.verifies_addresses || peers.contains(entry.first)) continue;
    if (const auto removed = peers_.extract(entry.first)) removed.mapped()->leave();
  }
  configured_ = peers;
  configured_.erase(options_.self);
  refresh_addresses();
  for (const auto& [id, known] : peers_) {
    const auto found = configured_.find(id);
    if (found != configured_.end()) known->set_addresses(found->second);
  }
  if (options_.verifies_addresses) return update_verifiers();
  locator_.set_members(configured_);
}

void ElectionMesh::Impl::remember_addresses(ServerId peer) const {
  const auto found = configured_.find(peer);
  if (found == configured_.end()) return;
  for (const PeerAddress& address : found->second) errands::remember_addresses(address.host);
}

// This server may first dial a peer when DNS is down. A peer's name can also appear or change some time after
// that peer has connected.
void ElectionMesh::Impl::refresh_addresses() {
  constexpr auto kPeriod = std::chrono::seconds(10);
  for (const auto& entry : configured_) remember_addresses(entry.first);
  refresh_timer_.expires_after(kPeriod);
  refresh_timer_.async_wait([weak = weak_from_this()](const error_code& stopped) {
    if (const auto self = weak.lock(); self && !stopped && !self->shut_) self->refresh_addresses();
  });
}

void ElectionMesh::Impl::update_verifiers() {
  for (const auto& [id, verifier] : std::exchange(verifiers_, {})) {
    const auto found = configured_.find(id);
    if (found != configured_.end() && found->second == verifier->addresses()) {
      verifiers_[id] = verifier;
    } else {
      verifier->close();
    }
  }
  for (const auto& [id, addresses] : configured_) {
    if (!addresses.empty() && !verifiers_.contains(id))
      verifiers_[id] = std::make_shared<AddressVerifier>(io_, options_, addresses);
  }
}

void ElectionMesh::Impl::peer_message(ServerId peer, std::string_view body) {
  auto message = quorum::decode_notification(body);
  if (!message) {
    return remark(fmt::format("ignored a message from server {}: {}", peer.value, message.fault().message));
  }
  if (!take_locations(peer, *message, peers_.at(peer)->source(), true)) return revoked(peer);
  schedule_batch();
  handler_.on_notification(peer, *message);
}

void ElectionMesh::Impl::peer_up(ServerId peer) {
  told_.erase(peer);
  locator_.note_connected(peer);
  remember_addresses(peer);  // it may have moved
  schedule_batch();
  handler_.on_peer_up(peer);
}

void ElectionMesh::Impl::peer_down(ServerId peer) {
  locator_.note_disconnected(peer);
  schedule_batch();
  handler_.on_peer_down(peer);
}

void ElectionMesh::Impl::peer_unreachable(ServerId peer, const std::string& why) {
  locator_.note_disconnected(peer);
  if (std::exchange(told_[peer], why) == why) return;
  handler_.on_election_remark(fmt::format("server {} cannot be reached: {}", peer.value, why));
}

void ElectionMesh::Impl::peer_refuses(ServerId peer, const quorum::Refusal& refusal) {
  using Kind = quorum::Refusal::Kind;
  schedule_batch();
  if (refusal.is_pending())
    return handler_.on_unverified(peer, refusal.expected_address, refusal.kind == Kind::pending_at_leader);
  handler_.on_refused(peer, refusal.expected_address, refusal.kind == Kind::refused_with_data);
}

// Whoever reaches the port can cause one.
void ElectionMesh::Impl::remark(const std::string& text) {
  if (pace_.allows()) handler_.on_election_remark(text);
}

// --- Rule "stale names"

// The own line may have a number where the others' files have a name. The first votes precede set_peers().
bool ElectionMesh::Impl::reports_location() const {
  if (options_.verifies_addresses || options_.own.empty()) return false;
  return is_wildcard_host(options_.own.front().host) || is_named(options_.own) ||
         std::ranges::any_of(configured_, [](const auto& entry) { return is_named(entry.second); });
}

// The vote is ignored. It counts only on the connection that this server opens.
void ElectionMesh::Impl::peer_request(ServerId peer, std::string_view body, const std::string& source) {
  if (auto message = quorum::decode_notification(body)) take_locations(peer, *message, source, false);
}

// Returns false if the sender's address is revoked.
bool ElectionMesh::Impl::take_locations(ServerId peer, quorum::Notification& message, const std::string& source,
                                        bool is_connected) {
  const std::vector<quorum::Location> locations = quorum::take_locations(message);
  if (locations.empty() || locations.front().server != peer || !configured_.contains(peer)) return true;
  quorum::Location claim = locations.front();
  if (claim.address.empty()) claim.address = source;
  if (is_connected && !locator_.note_process(claim)) return false;
  if (!handler_.is_of_this_cluster(message)) return true;
  locator_.take_claim(claim, handler_.leads_without(peer));
  if (const std::string refusal = is_connected ? "" : locator_.take_refusal(claim); !refusal.empty())
    handler_.on_election_remark(refusal);
  // A server of release 0.4.0 also reports addresses that no leader has granted.
  if (claim.directory == 0 && message.state != quorum::PeerState::leading) return true;
  for (const quorum::Location& location : locations) {
    if (location.server != peer) locator_.take_grant(location);
  }
  return true;
}

// Two replaced pods cannot call each other, so each server also passes on its leader's grants.
std::string ElectionMesh::Impl::with_locations(std::string frame) const {
  if (frame.empty() || !reports_location() || !listeners_) return frame;
  auto message = quorum::decode_notification(std::string_view(frame).substr(sizeof(int32_t)));
  if (!message) return frame;
  const asio::ip::address own = listeners_->endpoint().address();
  std::vector<quorum::Location> locations = locator_.grants();
  locations.insert(locations.begin(),
                   {options_.self, claim_.instance, own.is_unspecified() ? "" : own.to_string(), options_.directory});
  quorum::append_locations(*message, locations);
  return quorum::encode_notification(*message);
}

void ElectionMesh::Impl::revoked(ServerId id) {
  handler_.on_election_remark(fmt::format(
      "server {} has another data directory now, so its earlier address is no longer used", id.value));
  peer(id)->reconnect();
}

void ElectionMesh::Impl::located(const quorum::Location& location, const std::string& host) {
  handler_.on_election_remark(
      fmt::format("found server {} at {}, to which {} does not resolve; that address is used if the name fails",
                  location.server.value, location.address, host));
  peer(location.server)->retry();
  schedule_batch();
}

FallbackAddress ElectionMesh::Impl::fallback_address(ServerId peer) const {
  if (!locator_.tracks(peer)) return nullptr;
  return [this, peer] { return locator_.address_of(peer); };
}

// --- Batches and the end

void ElectionMesh::Impl::schedule_batch() {
  if (batch_scheduled_) return;
  batch_scheduled_ = true;
  asio::post(io_, [self = shared_from_this()] {
    self->batch_scheduled_ = false;
    if (!self->shut_) self->handler_.on_batch_end();
  });
}

void ElectionMesh::Impl::shut() {
  shut_ = true;
  refresh_timer_.cancel();
  locator_.set_members({});
  listeners_.reset();
  for (const auto& handshake : std::exchange(handshakes_, {})) handshake->cancel();
  for (const auto& greeting : std::exchange(greetings_, {})) greeting->close();
  for (const auto& login : std::exchange(logins_, {})) login->cancel();
  for (const auto& [id, verifier] : std::exchange(verifiers_, {})) verifier->close();
  for (const auto& [id, peer] : std::exchange(peers_, {})) peer->leave();
}

// --- The public face

ElectionMesh::ElectionMesh(asio::io_context& io, const ElectionMeshOptions& options, ElectionHandler& handler)
    : impl_(std::make_shared<Impl>(io, options, handler)) {}

ElectionMesh::~ElectionMesh() {
  impl_->shut();
}

Status ElectionMesh::listen() {
  return impl_->listen();
}

Status ElectionMesh::move(const std::vector<PeerAddress>& own) {
  impl_->options_.own = own;
  impl_->hello_ = hello_of(impl_->options_, impl_->claim_);
  return impl_->listen();
}

uint16_t ElectionMesh::port() const {
  return impl_->listeners_ ? impl_->listeners_->endpoint().port() : uint16_t{0};
}

int64_t ElectionMesh::instance() const {
  return impl_->claim_.instance;
}

std::string ElectionMesh::dial_failure(ServerId peer) const {
  const auto found = impl_->told_.find(peer);
  return found == impl_->told_.end() ? "" : found->second;
}

bool ElectionMesh::shares_port(ServerId peer) const {
  const auto found = impl_->peers_.find(peer);
  return found != impl_->peers_.end() && found->second->shares_port();
}

FallbackAddress ElectionMesh::fallback_address(ServerId peer) const {
  return impl_->fallback_address(peer);
}

bool ElectionMesh::reports_location() const {
  return impl_->reports_location();
}

void ElectionMesh::set_directories(const quorum::DirectoryIds& directories, ServerId leader) {
  for (const ServerId id : impl_->locator_.set_directories(directories, leader)) impl_->revoked(id);
}

bool ElectionMesh::take_new_grants() {
  return impl_->locator_.take_news();
}

void ElectionMesh::reconnect(ServerId peer) {
  impl_->locator_.note_disconnected(peer);
  if (impl_->configured_.contains(peer)) impl_->peer(peer)->reconnect();
}

void ElectionMesh::set_peers(const std::map<ServerId, std::vector<PeerAddress>>& peers,
                             int64_t config_version) {
  impl_->claim_.config_version = config_version;
  impl_->hello_ = hello_of(impl_->options_, impl_->claim_);
  impl_->set_peers(peers);
}

void ElectionMesh::send(ServerId to, const quorum::Notification& message) {
  PADDOCK_CHECK(to != impl_->options_.self, "a message of server {} to itself in the election mesh",
                to.value);
  const auto peer = impl_->peer(to);
  if (!peer) return;
  peer->send(quorum::encode_notification(message));
}

}  // namespace paddock::net
