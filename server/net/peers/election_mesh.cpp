#include "server/net/peers/election_mesh.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <list>
#include <optional>
#include <random>
#include <variant>

#include "protocol/errands/name_look_ups.h"
#include "protocol/quorum/address_check.h"
#include "server/net/farewell.h"
#include "server/net/peer_text.h"
#include "server/net/peers/election_greeting.h"
#include "server/net/peers/election_listeners.h"
#include "server/net/peers/election_peer.h"
#include "server/net/peers/identity_probe.h"
#include "server/net/peers/peer_handshake.h"
#include "server/net/peers/peer_login.h"
#include "server/net/peers/peer_security.h"
#include "server/net/peers/waiting_caller.h"
#include "server/net/remark_pace.h"
#include "server/peer_identity/identity.h"

namespace paddock::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

peer_identity::Options identity_options(const ElectionMeshOptions& options) {
  std::random_device source;
  return {.self = options.self,
          .instance = std::uniform_int_distribution<int64_t>()(source),
          .directory = options.directory,
          .verifies_addresses = options.verifies_addresses,
          .follows_moved_peers = options.follows_moved_peers,
          .connect_timeout_ms = options.connect_timeout_ms};
}

peer_identity::Addresses identity_addresses(const std::vector<PeerAddress>& addresses) {
  peer_identity::Addresses list;
  for (const PeerAddress& each : addresses) list.push_back({each.host, each.port, each.shared_port});
  return list;
}

Instant identity_time() {
  return Instant{std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1)};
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

}  // namespace

struct ElectionMesh::Impl : ElectionPeerOwner, peer_identity::LocalServer, std::enable_shared_from_this<Impl> {
  Impl(asio::io_context& io, const ElectionMeshOptions& options, ElectionHandler& handler)
      : io_(io), options_(options), handler_(handler), identity_(identity_options(options), *this) {
    update_hello();
  }

  // --- ElectionPeerOwner
  const ElectionMeshOptions& options() const override { return options_; }
  const std::string& hello() const override { return hello_; }
  void peer_message(ServerId peer, std::string_view body) override;
  void peer_up(ServerId peer) override;
  void peer_down(ServerId peer) override;
  void peer_unreachable(ServerId peer, const std::string& why) override;
  void peer_refuses(ServerId peer, const quorum::Refusal& refusal) override;
  bool identifies_process() const override { return identity_.identifies_process(); }
  std::string with_locations(std::string frame) const override;
  void peer_request(ServerId peer, std::string_view body, const std::string& source) override;
  FallbackAddress fallback_address(ServerId peer) const override;
  void peer_is_etcd(const PeerAddress& address) override { handler_.on_etcd_found(address); }

  // --- peer_identity::LocalServer
  bool has_data() const override { return handler_.has_data(); }
  bool leads_without(ServerId member) const override { return handler_.leads_without(member); }
  bool is_of_this_cluster(const quorum::Notification& message) const override {
    return handler_.is_of_this_cluster(message);
  }
  bool is_of_another_cluster(const quorum::Notification& message) const override {
    return handler_.is_of_another_cluster(message);
  }
  bool resolves_to(const std::string& host, const std::string& address) const override;

  // --- The decisions of PeerIdentity
  void carry_out_decisions();
  void carry_out(const peer_identity::Admit& decision);
  void carry_out(const peer_identity::Dismiss& decision);
  void carry_out(const peer_identity::Inform& decision);
  void carry_out(const peer_identity::ReadFirstMessage& decision);
  void carry_out(const peer_identity::StartProbe& decision);
  void carry_out(const peer_identity::CancelProbe& decision);
  void carry_out(const peer_identity::DialMember& decision);
  void carry_out(const peer_identity::Reconnect& decision) { reconnect(decision.server); }
  void carry_out(const peer_identity::Remark& decision) { handler_.on_election_remark(decision.text); }

  void update_hello();
  Status listen();
  void accept(tcp::socket socket, bool is_shared);
  void secure(const std::string& remote, Stream stream, bool is_shared);
  void greet(const std::string& remote, Stream stream, bool is_shared);
  void greeted(const std::string& remote, Result<quorum::ElectionHello> hello, Stream stream,
               std::string_view behind);
  void log_in(const std::string& remote, const quorum::ElectionHello& hello, Stream stream,
              std::string_view behind);
  void report_caller(const std::string& remote, const quorum::ElectionHello& hello, Stream stream,
                     std::string_view behind);
  void dropped(const std::string& remote, const Fault& why);
  std::shared_ptr<ElectionPeer> peer(ServerId id);
  bool make_room_for_a_stranger();
  void set_peers(const std::map<ServerId, std::vector<PeerAddress>>& peers, int64_t config_version);
  void reconnect(ServerId id);
  void remember_addresses(ServerId peer) const;
  void refresh_addresses();
  void remark(const std::string& text);
  void schedule_batch();
  void shut();

  asio::io_context& io_;
  ElectionMeshOptions options_;  // the own addresses move
  ElectionHandler& handler_;
  peer_identity::PeerIdentity identity_;
  std::string hello_;
  std::shared_ptr<ElectionListeners> listeners_;
  std::list<std::shared_ptr<PeerHandshake>> handshakes_;    // the oldest first
  std::list<std::shared_ptr<ElectionGreeting>> greetings_;  // likewise
  std::list<std::shared_ptr<PeerLogin>> logins_;            // likewise
  std::map<ServerId, std::shared_ptr<ElectionPeer>> peers_;
  std::map<ServerId, std::vector<PeerAddress>> configured_;
  std::map<peer_identity::CallId, std::shared_ptr<WaitingCaller>> callers_;
  std::map<peer_identity::ProbeId, std::shared_ptr<IdentityProbe>> probes_;
  std::map<ServerId, std::string> told_;  // the last remark about a peer
  RemarkPace pace_;                       // of what strangers cause
  asio::steady_timer refresh_timer_{io_};
  asio::steady_timer identity_timer_{io_};
  std::optional<Instant> identity_due_;  // the expiry of that timer, while it runs
  uint64_t calls_ = 0;
  bool batch_scheduled_ = false;
  bool shut_ = false;
};

// --- Listening

void ElectionMesh::Impl::update_hello() {
  identity_.set_own_addresses(identity_addresses(options_.own));
  hello_ = identity_.hello();
}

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
  const Status verified =
      stream.tls() ? options_.security->verify_caller(hello->server, PeerProof::of(stream)) : ok_status();
  const auto screened = identity_.screen(*hello, !verified);
  if (!screened) {
    stream.end_gently();  // what it reads is that we have hung up, not that the network broke
    return dropped(remote, verified.fault());
  }
  if (options_.logins) return log_in(remote, *screened, std::move(stream), behind);
  report_caller(remote, *screened, std::move(stream), behind);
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
    if (result) return report_caller(remote, hello, std::move(result->stream), result->behind);
    dropped(remote, result.fault());
  });
}

void ElectionMesh::Impl::report_caller(const std::string& remote, const quorum::ElectionHello& hello,
                                       Stream stream, std::string_view behind) {
  if (hello.address == quorum::kDirectoryAddress)
    return answer_and_close(std::move(stream), quorum::encode_directory_frame(handler_.member_directory()));
  const peer_identity::Caller caller{peer_identity::CallId{++calls_}, hello, remote, source_of(stream)};
  callers_[caller.call] = std::make_shared<WaitingCaller>(std::move(stream), behind);
  identity_.take_caller(caller, identity_time());
  carry_out_decisions();
}

void ElectionMesh::Impl::dropped(const std::string& remote, const Fault& why) {
  if (why.kind == FaultKind::closed) return;
  remark(fmt::format("dropped the connection of {}: {}", remote, why.message));
}

// --- The decisions of PeerIdentity

void ElectionMesh::Impl::carry_out_decisions() {
  while (const auto decision = identity_.take_decision())
    std::visit([this](const auto& kind) { carry_out(kind); }, *decision);
  const std::optional<Instant> due = identity_.wake_at();
  if (!due || std::exchange(identity_due_, due) == due) return;
  identity_timer_.expires_after(std::chrono::nanoseconds(due->ns - identity_time().ns));
  identity_timer_.async_wait([weak = weak_from_this()](const error_code& stopped) {
    const auto self = weak.lock();
    if (!self || stopped || self->shut_) return;
    self->identity_due_.reset();
    self->identity_.tick(identity_time());
    self->carry_out_decisions();
  });
}

void ElectionMesh::Impl::carry_out(const peer_identity::Admit& decision) {
  const auto caller = callers_.extract(decision.call).mapped();
  Stream stream = caller->release();
  const auto from = peer(decision.server);
  if (!from) return;
  from->set_shares_port(decision.shares_port);
  // A smaller id has hung up and waits to be called, unless nobody could know where.
  const bool calls_back = decision.calls_back && (from->has_addresses() || decision.address);
  if (!calls_back) {
    from->adopt(std::move(stream), caller->received());
  } else if (decision.reads_request) {
    from->read_request(std::move(stream), caller->received());
  }
  if (const auto& address = decision.address)
    from->set_addresses({{address->host, address->port, address->shared_port}});
  if (calls_back) from->call_back();
}

void ElectionMesh::Impl::carry_out(const peer_identity::Dismiss& decision) {
  Stream stream = callers_.extract(decision.call).mapped()->release();
  if (!decision.frames.empty()) answer_and_close(std::move(stream), decision.frames);
}

void ElectionMesh::Impl::carry_out(const peer_identity::Inform& decision) {
  answer(callers_.at(decision.call)->stream(), decision.frames);
}

void ElectionMesh::Impl::carry_out(const peer_identity::ReadFirstMessage& decision) {
  callers_.at(decision.call)->read_first_message([this, call = decision.call](const std::string& body) {
    identity_.take_first_message(call, body, identity_time());
    carry_out_decisions();
  });
}

void ElectionMesh::Impl::carry_out(const peer_identity::StartProbe& decision) {
  std::vector<PeerAddress> addresses = configured_.at(decision.server);
  if (!decision.pinned.empty()) {
    addresses.resize(1);
    addresses.front().pinned = decision.pinned;
  }
  const auto probe = probes_[decision.probe] = std::make_shared<IdentityProbe>(io_, options_);
  probe->start(std::move(addresses), decision.timeout_ms, [this, id = decision.probe](const auto& found) {
    probes_.erase(id);
    identity_.take_probe_result(id, found, identity_time());
    carry_out_decisions();
  });
}

void ElectionMesh::Impl::carry_out(const peer_identity::CancelProbe& decision) {
  if (const auto probe = probes_.extract(decision.probe)) probe.mapped()->cancel();
}

void ElectionMesh::Impl::carry_out(const peer_identity::DialMember& decision) {
  peer(decision.server)->retry();
  schedule_batch();
}

bool ElectionMesh::Impl::resolves_to(const std::string& host, const std::string& address) const {
  error_code invalid;
  const auto number = asio::ip::make_address(address, invalid);
  return !invalid && std::ranges::count(errands::last_addresses(host).addresses, number) > 0;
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

void ElectionMesh::Impl::set_peers(const std::map<ServerId, std::vector<PeerAddress>>& peers,
                                   int64_t config_version) {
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
  std::map<ServerId, peer_identity::Addresses> members;
  for (const auto& [id, addresses] : configured_) members[id] = identity_addresses(addresses);
  identity_.set_members(std::move(members), config_version);
  update_hello();
  carry_out_decisions();
}

void ElectionMesh::Impl::reconnect(ServerId id) {
  identity_.note_disconnected(id);
  if (configured_.contains(id)) peer(id)->reconnect();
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

void ElectionMesh::Impl::peer_message(ServerId peer, std::string_view body) {
  auto message = quorum::decode_notification(body);
  if (!message) {
    return remark(fmt::format("ignored a message from server {}: {}", peer.value, message.fault().message));
  }
  const bool is_heard = identity_.take_notification(peer, *message, peers_.at(peer)->source(), identity_time());
  carry_out_decisions();
  if (!is_heard) return;
  schedule_batch();
  handler_.on_notification(peer, *message);
}

void ElectionMesh::Impl::peer_up(ServerId peer) {
  told_.erase(peer);
  identity_.note_connected(peer);
  remember_addresses(peer);  // it may have moved
  schedule_batch();
  handler_.on_peer_up(peer);
}

void ElectionMesh::Impl::peer_down(ServerId peer) {
  identity_.note_disconnected(peer);
  schedule_batch();
  handler_.on_peer_down(peer);
}

void ElectionMesh::Impl::peer_unreachable(ServerId peer, const std::string& why) {
  identity_.note_disconnected(peer);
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

void ElectionMesh::Impl::peer_request(ServerId peer, std::string_view body, const std::string& source) {
  const auto message = quorum::decode_notification(body);
  if (message) identity_.take_request(peer, *message, source, identity_time());
  carry_out_decisions();
}

std::string ElectionMesh::Impl::with_locations(std::string frame) const {
  if (frame.empty() || !identity_.identifies_process() || !listeners_) return frame;
  auto message = quorum::decode_notification(std::string_view(frame).substr(sizeof(int32_t)));
  if (!message) return frame;
  const asio::ip::address own = listeners_->endpoint().address();
  identity_.add_locations(*message, own.is_unspecified() ? "" : own.to_string());
  return quorum::encode_notification(*message);
}

FallbackAddress ElectionMesh::Impl::fallback_address(ServerId peer) const {
  if (!identity_.may_locate(peer)) return nullptr;
  return [this, peer] { return identity_.fallback_address(peer); };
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
  identity_timer_.cancel();
  listeners_.reset();
  for (const auto& handshake : std::exchange(handshakes_, {})) handshake->cancel();
  for (const auto& greeting : std::exchange(greetings_, {})) greeting->close();
  for (const auto& login : std::exchange(logins_, {})) login->cancel();
  for (const auto& [id, caller] : std::exchange(callers_, {})) caller->release();
  for (const auto& [id, probe] : std::exchange(probes_, {})) probe->cancel();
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
  impl_->update_hello();
  return impl_->listen();
}

uint16_t ElectionMesh::port() const {
  return impl_->listeners_ ? impl_->listeners_->endpoint().port() : uint16_t{0};
}

int64_t ElectionMesh::instance() const {
  return impl_->identity_.instance();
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

peer_identity::PeerIdentity& ElectionMesh::identity() const {
  return impl_->identity_;
}

void ElectionMesh::carry_out_decisions() {
  impl_->carry_out_decisions();
}

void ElectionMesh::reconnect(ServerId peer) {
  impl_->reconnect(peer);
}

void ElectionMesh::set_peers(const std::map<ServerId, std::vector<PeerAddress>>& peers,
                             int64_t config_version) {
  impl_->set_peers(peers, config_version);
}

void ElectionMesh::send(ServerId to, const quorum::Notification& message) {
  PADDOCK_CHECK(to != impl_->options_.self, "a message of server {} to itself in the election mesh",
                to.value);
  const auto peer = impl_->peer(to);
  if (!peer) return;
  peer->send(quorum::encode_notification(message));
}

}  // namespace paddock::net
