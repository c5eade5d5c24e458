#include "server/net/clients/client_server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <deque>
#include <map>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "protocol/base/id_cache.h"
#include "server/net/clients/address_pace.h"
#include "server/net/clients/backlog_watch.h"
#include "server/net/clients/client_listeners.h"
#include "server/net/clients/client_remarks.h"
#include "server/net/clients/connection.h"
#include "server/net/clients/deadline_queue.h"
#include "server/net/clients/frame_limit.h"
#include "server/net/clients/request_glimpse.h"
#include "server/net/clients/slow_readers.h"
#include "server/net/peer_text.h"
#include "server/net/remark_pace.h"

namespace paddock::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

// A length may come alone; what it is the length of comes right behind it.
constexpr int64_t kTypeTimeoutMs = 200;
constexpr int64_t kLateMs = kServicePatienceMs / 10;  // as a DeadlineQueue may be
// Passing a socket to a handshake thread takes the loop tens of microseconds. Without a limit, a request
// would wait for all the ClientHellos that the kernel has reported before it.
constexpr int kHandshakesPerBatch = 8;
// A control group is charged for socket buffers, and the kernel would take megabytes for each slow reader.
// Bytes in flight do not count, so this does not limit a long link. A large response takes more system calls
// and wake-ups with it, so it applies only under a memory limit.
constexpr int kMaxUnsentInKernel = 128 << 10;

}  // namespace

struct ClientServer::Impl : ConnectionOwner, std::enable_shared_from_this<Impl> {
  // Without `threads` it has its own.
  Impl(asio::io_context& io, IoThreads* threads, const ClientServerOptions& options, ClientHandler& handler)
      : io_(io),
        own_threads_(threads == nullptr ? std::make_unique<IoThreads>(io) : nullptr),
        threads_(threads == nullptr ? *own_threads_ : *threads),
        poller_(std::make_shared<Poller>(io, [this] { end_round(); })),
        options_(options),
        handler_(handler),
        listeners_(
            io, options_,
            [this](tcp::socket socket, Connection::Language language) { admit(std::move(socket), language); },
            [this] { client_remarks_.tell_no_descriptors(connections_.size()); }),
        sessionless_(std::make_shared<DeadlineQueue>(io, options.sessionless_timeout_ms,
                                                     [this](ConnectionId id) { expire_sessionless(id); })),
        unsecured_(std::make_shared<DeadlineQueue>(io, options.handshake_timeout_ms,
                                                   [this](ConnectionId id) { expire_handshake(id); })),
        undecided_(std::make_shared<DeadlineQueue>(io, kTypeTimeoutMs,
                                                   [this](ConnectionId id) { expire_undecided(id); })),
        unserved_(std::make_shared<DeadlineQueue>(io, kServicePatienceMs - kLateMs,
                                                  [this](ConnectionId id) { expire_unserved(id); })),
        client_remarks_([this](std::string_view text) { handler_.on_client_remark(text); }),
        address_pace_(options.max_connects_per_second),
        shares_(std::chrono::microseconds(options.work_quantum_us)),
        scratch_(FrameLimit(options.max_frame, options.max_large_read).widest()) {
    for (size_t i = 0; i < threads_.size(); ++i) channels_.push_back(WireChannel::open(io, threads_.at(i)));
  }

  // --- ConnectionOwner
  const ClientServerOptions& options() const override { return options_; }
  ClientHandler& handler() override { return handler_; }
  jute::FrameSplitter& scratch() override { return scratch_; }
  ClientServerCounters& counters() override { return counters_; }
  const WorkShares& shares() const override { return shares_; }
  FrameBudget& large_frames() override { return large_frames_; }
  OutputBudget& output_budget() override { return output_budget_; }
  Poller& poller() override { return *poller_; }
  WireChannel* channel_to_move_to() override;
  void schedule_batch() override;
  void park(std::shared_ptr<Connection> connection) override { parked_.push_back(std::move(connection)); }
  const BufferPermits& buffer_permits() const override { return permits_; }
  void await_service(std::shared_ptr<Connection> connection) override;
  void may_resume() override;
  void output_taken() override { accepting_ ? may_resume() : schedule_batch(); }
  void close_after_batch(std::shared_ptr<Connection> connection) override {
    dropping_.push_back(std::move(connection));
  }
  void closing_slowly(ConnectionId connection) override { sessionless_->add(connection); }
  bool handshake_begins(const Connection& connection) override;
  void queue_handshake(std::shared_ptr<Connection> connection) override {
    greeted_.push_back(std::move(connection));
    schedule_batch();
  }
  HandshakeHandle run_handshake(DetachedStream stream,
                                std::function<void(Result<DetachedStream>)> done) override;
  void handshake_done(Connection& connection, bool resumed) override;
  void handshake_failed(const Connection& connection, std::string_view why) override;
  TlsContexts& tls() override { return *tls_; }
  void frame_refused(const Connection& connection, int32_t length, std::string_view begun) override;
  void large_frame_refused(const Connection& connection, int32_t length, std::string_view begun) override;
  void other_protocol_met(const Connection& connection, std::string_view first) override;
  void no_tls_met(const Connection& connection, std::string_view first) override;
  void await_type(ConnectionId connection) override { undecided_->add(connection); }
  void left(std::shared_ptr<Connection> connection) override;

  Status listen();
  void admit(tcp::socket socket, Connection::Language language);
  bool has_room_for(const std::string& address);
  void expire_sessionless(ConnectionId id);
  void give_up(Connection& connection);
  void expire_handshake(ConnectionId id);
  void expire_undecided(ConnectionId id);
  void expire_unserved(ConnectionId id);
  void remark(std::string_view text);
  void end_round();
  void end_batch();
  void serve_waiting_uploads();
  void resume_parked();
  void continue_streams();
  void let_in();
  void start_handshakes();
  void shut();

  asio::io_context& io_;
  const std::unique_ptr<IoThreads> own_threads_;
  IoThreads& threads_;
  const std::shared_ptr<Poller> poller_;
  std::vector<std::shared_ptr<WireChannel>> channels_;  // one for each I/O thread
  ClientServerOptions options_;  // the address moves
  ClientHandler& handler_;
  ClientListeners listeners_;
  std::shared_ptr<TlsContexts> tls_;
  const std::shared_ptr<DeadlineQueue> sessionless_;
  const std::shared_ptr<DeadlineQueue> unsecured_;
  const std::shared_ptr<DeadlineQueue> undecided_;
  const std::shared_ptr<DeadlineQueue> unserved_;
  std::unordered_set<ConnectionId> handshakes_;
  std::deque<std::shared_ptr<Connection>> greeted_;  // their handshakes have not gone to a thread yet
  const std::shared_ptr<void> queue_token_ = std::make_shared<char>();  // see HandshakeOptions
  RemarkPace pace_;
  ClientRemarks client_remarks_;
  AddressPace address_pace_;
  bool shut_ = false;
  bool accepting_ = true;
  bool batch_scheduled_ = false;
  bool batch_posted_ = false;
  uint64_t last_id_ = 0;
  WorkShares shares_;
  jute::FrameSplitter scratch_;
  ClientServerCounters counters_;
  std::unordered_map<ConnectionId, std::shared_ptr<Connection>> connections_;
  IdCache<ConnectionId, Connection> recent_;
  struct Address {
    int32_t connections = 0;
    std::shared_ptr<WorkShare> share = std::make_shared<WorkShare>();
  };
  std::unordered_map<std::string, Address> per_address_;
  std::vector<std::shared_ptr<Connection>> parked_;
  std::vector<std::shared_ptr<Connection>> awaiting_room_;
  BacklogWatch backlogs_{handler_, options_.read_ahead_bytes};
  FrameBudget large_frames_{options_.large_frame_bytes};
  BufferPermits permits_;
  FrameBudget::Clock::time_point next_upload_check_;
  OutputBudget output_budget_{handler_, options_.response_bytes};
  SlowReaders slow_readers_{handler_, output_budget_, connections_, parked_};
  std::map<ConnectionId, std::shared_ptr<Connection>> lobby_;  // who awaits a service
  std::vector<std::shared_ptr<Connection>> dropping_;
  std::vector<std::shared_ptr<Connection>> left_;  // not yet told to the handler
};

// --- Listening and admission

Status ClientServer::Impl::listen() {
  if (options_.tls) {
    tls_ = std::make_shared<TlsContexts>(io_, *options_.tls,
                                         [this](std::string_view text) { handler_.on_client_remark(text); });
    if (auto opened = tls_->open(); !opened) return opened;
    threads_.start_handshake_threads();
  }
  return listeners_.open();
}

void ClientServer::Impl::admit(tcp::socket socket, Connection::Language language) {
  error_code error;
  const tcp::endpoint peer = socket.remote_endpoint(error);
  if (error) return;  // gone before we looked
  std::string address = address_text(peer.address());
  if (!has_room_for(address)) {
    ++counters_.rejected;
    return;
  }
  socket.set_option(tcp::no_delay(true), error);
  if (const bool has_memory_limit = options_.large_frame_bytes != SIZE_MAX; has_memory_limit) {
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kMaxUnsentInKernel,
                 sizeof kMaxUnsentInKernel);
  }
  if (options_.keep_alive) socket.set_option(asio::socket_base::keep_alive(true), error);

  const ConnectionId id{++last_id_};
  Address& peers = per_address_[address];
  ++peers.connections;
  auto connection =
      std::make_shared<Connection>(id, std::move(address), endpoint_text(peer), peers.share, language, *this);
  if (unmapped(peer.address()).is_loopback())
    connection->note_loopback({socket.local_endpoint(error), peer});
  connections_.emplace(id, connection);
  sessionless_->add(id);
  handler_.on_connect(id, connection->address());
  schedule_batch();
  connection->start(Stream(std::move(socket)).detach());
}

WireChannel* ClientServer::Impl::channel_to_move_to() {
  if (channels_.empty() || !accepting_ || connections_.size() < options_.io_threads_min_connections)
    return nullptr;
  return std::ranges::min_element(channels_, {}, [](const auto& channel) { return channel->size(); })->get();
}

bool ClientServer::Impl::has_room_for(const std::string& address) {
  using Reason = ClientRemarks::Reason;
  const auto refuse = [&](Reason reason, std::string_view limit) {
    client_remarks_.tell(reason, fmt::format("{} is rejected: {}", address, limit));
    return false;
  };
  if (!address_pace_.admits(address, std::chrono::steady_clock::now())) {
    handler_.on_too_many_connects(address, options_.max_connects_per_second);
    return refuse(Reason::too_fast,
                  fmt::format("it connects more often than paddock.maxConnectsPerSecond={} allows",
                              options_.max_connects_per_second));
  }
  const auto known = per_address_.find(address);
  const int32_t here = known == per_address_.end() ? 0 : known->second.connections;
  if (options_.max_per_address > 0 && here >= options_.max_per_address) {
    return refuse(Reason::address_is_full,
                  fmt::format("too many connections: it has {}, and maxClientCnxns={}", here,
                              options_.max_per_address));
  }
  if (options_.max_total > 0 && connections_.size() >= static_cast<size_t>(options_.max_total)) {
    return refuse(Reason::server_is_full, fmt::format("too many connections: there are {}, and maxCnxns={}",
                                                      connections_.size(), options_.max_total));
  }
  return true;
}

void ClientServer::Impl::other_protocol_met(const Connection& connection, std::string_view first) {
  ++counters_.other_protocol;
  client_remarks_.tell_other_protocol(connection.address(), first);
}

void ClientServer::Impl::no_tls_met(const Connection& connection, std::string_view first) {
  ++counters_.handshakes_failed;
  client_remarks_.tell_no_tls(connection.address(), first);
}

void ClientServer::Impl::expire_sessionless(ConnectionId id) {
  const auto found = connections_.find(id);
  if (found == connections_.end() || !found->second->is_last_deadline() || found->second->has_session())
    return;
  // The handshake has a shorter limit of its own, and handshake_done() sets a new deadline.
  const int64_t handshake_ms = options_.handshake_timeout_ms;
  if (found->second->is_negotiating() && handshake_ms > 0 && handshake_ms <= options_.sessionless_timeout_ms)
    return;
  ++counters_.sessionless_expired;
  const auto connection = found->second;
  connection->leave();
}

// --- TLS

bool ClientServer::Impl::handshake_begins(const Connection& connection) {
  // Handshakes that wait for their thread cost nothing yet, like connections in the listen backlog.
  const auto queued = greeted_.size() + static_cast<size_t>(queue_token_.use_count() - 1);
  const size_t begun = handshakes_.size() - std::min(queued, handshakes_.size());
  if (options_.max_handshakes >= 0 && begun >= static_cast<size_t>(options_.max_handshakes)) {
    ++counters_.handshakes_exceeded;
    client_remarks_.tell(ClientRemarks::Reason::too_many_handshakes,
                         fmt::format("{} is rejected: {} TLS handshakes are in progress, and "
                                     "netty.server.outstandingHandshake.limit={}",
                                     connection.address(), begun, options_.max_handshakes));
    return false;
  }
  handshakes_.insert(connection.id());
  unsecured_->add(connection.id());
  return true;
}

void ClientServer::Impl::start_handshakes() {
  for (int i = 0; i < kHandshakesPerBatch && !greeted_.empty(); ++i) {
    greeted_.front()->negotiate();
    greeted_.pop_front();
  }
  if (!greeted_.empty()) schedule_batch();
}

HandshakeHandle ClientServer::Impl::run_handshake(DetachedStream stream,
                                                  std::function<void(Result<DetachedStream>)> done) {
  stream.secure(tls_->current().get(), TlsSession::Side::server);
  HandshakeOptions options;
  options.timeout = std::chrono::milliseconds(options_.handshake_timeout_ms);
  options.queue_token = queue_token_;
  return start_handshake(threads_, std::move(stream), std::move(options), std::move(done));
}

void ClientServer::Impl::handshake_done(Connection& connection, bool resumed) {
  handshakes_.erase(connection.id());
  // The time that the client has waited for the handshake thread does not count against it.
  connection.renew_deadline();
  sessionless_->add(connection.id());
  ++counters_.handshakes_completed;
  if (resumed) ++counters_.handshakes_resumed;
}

void ClientServer::Impl::handshake_failed(const Connection& connection, std::string_view why) {
  ++counters_.handshakes_failed;
  remark(fmt::format("a handshake with {} failed: {}", connection.address(), why));
}

void ClientServer::Impl::frame_refused(const Connection& connection, int32_t length, std::string_view begun) {
  if (length > options_.max_large_read && handler_.may_send_large_reads(connection.id())) {
    return remark(
        fmt::format("{} sent {} with {} bytes, and its connection is closed; the limit is jute.maxbuffer={}, "
                    "or {} bytes for a multiRead; lower max_block_size in ClickHouse",
                    connection.address(), glimpse_of(begun), length, options_.max_frame, options_.max_large_read));
  }
  remark(fmt::format("{} sent {} with {} bytes; jute.maxbuffer allows {}, and its connection is closed",
                     connection.address(), glimpse_of(begun), length, options_.max_frame));
}

void ClientServer::Impl::large_frame_refused(const Connection& connection, int32_t length,
                                             std::string_view begun) {
  ++counters_.large_requests_rejected;
  remark(
      fmt::format("{} sent {} with {} bytes; largeRequestMaxBytes has no room for them now, and its "
                  "connection is closed",
                  connection.address(), glimpse_of(begun), length));
}

void ClientServer::Impl::give_up(Connection& connection) {
  remark(
      fmt::format("{} does not read its watch events: {} bytes are queued for it; paddock.maxEventBytes "
                  "allows {}, and its connection is closed",
                  connection.address(), connection.output_bytes(), options_.max_event_bytes));
  handler_.on_too_many_events(connection.address(), static_cast<int64_t>(options_.max_event_bytes));
  connection.leave();
}

void ClientServer::Impl::expire_handshake(ConnectionId id) {
  const auto found = connections_.find(id);
  if (found == connections_.end() || !found->second->is_securing()) return;
  const auto connection = found->second;
  handshake_failed(*connection, "it took too long");
  connection->leave();
}

void ClientServer::Impl::expire_undecided(ConnectionId id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  const auto connection = found->second;
  connection->refuse_undecided();
}

void ClientServer::Impl::await_service(std::shared_ptr<Connection> connection) {
  unserved_->add(connection->id());
  lobby_.emplace(connection->id(), std::move(connection));
}

void ClientServer::Impl::expire_unserved(ConnectionId id) {
  if (const auto found = lobby_.extract(id)) found.mapped()->let_in();
}

// Whoever fails on purpose does it often.
void ClientServer::Impl::remark(std::string_view text) {
  if (pace_.allows()) handler_.on_client_remark(text);
}

// --- Batches

// Posted behind everything that is ready now: the handlers of one look at the sockets make one batch.
void ClientServer::Impl::schedule_batch() {
  if (batch_scheduled_) return;
  batch_scheduled_ = true;
  if (poller_->is_dispatching()) return;
  batch_posted_ = true;
  asio::post(io_, [self = shared_from_this()] {
    self->batch_posted_ = false;
    if (!self->shut_) self->end_batch();
  });
}

// Not posted, because Asio would look at its descriptors once more before the responses leave.
void ClientServer::Impl::end_round() {
  if (batch_scheduled_ && !batch_posted_) end_batch();
}

void ClientServer::Impl::end_batch() {
  shares_.next_round();
  let_in();
  if (large_frames_.waiting_count() > 0) serve_waiting_uploads();
  slow_readers_.poll();
  // Streams go first, or parked connections could use every quantum. A piece is charged only when it is sent.
  continue_streams();
  resume_parked();
  backlogs_.poll(parked_);
  for (const auto& connection : std::exchange(left_, {})) handler_.on_disconnect(connection->id());
  batch_scheduled_ = false;
  handler_.on_batch_end();
  for (const auto& connection : std::exchange(dropping_, {})) connection->close_after_flush();
  start_handshakes();
  const auto awaits = [](const auto& connection) { return connection->awaits_round(); };
  if (std::any_of(parked_.begin(), parked_.end(), awaits)) schedule_batch();
}

void ClientServer::Impl::let_in() {
  if (lobby_.empty() || handler_.awaits_service()) return;
  for (const auto& [id, connection] : std::exchange(lobby_, {})) connection->let_in();
}

// The expiry of a silent sender's session would not do, because the session may continue on another server.
void ClientServer::Impl::serve_waiting_uploads() {
  const auto now = FrameBudget::Clock::now();
  large_frames_.tick(now);
  if (now < next_upload_check_) return;
  const std::chrono::milliseconds timeout{options_.silent_upload_ms};
  next_upload_check_ = now + timeout / 30;
  std::vector<std::shared_ptr<Connection>> silent;
  for (const auto& [id, connection] : connections_) {
    if (connection->has_stalled_upload(now - timeout)) silent.push_back(connection);
  }
  for (const auto& connection : silent) {
    remark(fmt::format("{} has sent nothing of a large request for {} ms while others wait for its memory, "
                       "and its connection is closed; check that client and its network",
                       connection->address(), timeout.count()));
    connection->leave();
  }
}

void ClientServer::Impl::resume_parked() {
  if (parked_.empty()) return;
  std::vector<std::shared_ptr<Connection>> still;
  for (auto& connection : std::exchange(parked_, {})) {
    connection->release_used_claim();
    if (connection->wants_to_resume()) {
      connection->resume();
    } else {
      still.push_back(std::move(connection));
    }
  }
  // Connections that just had a turn go to the end of the queue.
  still.insert(still.end(), parked_.begin(), parked_.end());
  parked_ = std::move(still);
}

void ClientServer::Impl::continue_streams() {
  std::erase_if(awaiting_room_, [this](const auto& connection) {
    if (!connection->has_session()) return true;
    if (!connection->has_room() || !connection->has_turn()) return false;
    handler_.on_room(connection->id());
    return true;
  });
}

// Only if it changes anything: a batch ends with this question, and must not cause the next one by it.
void ClientServer::Impl::may_resume() {
  const auto ready = [](const auto& connection) {
    return connection->wants_to_resume() || connection->awaits_round();
  };
  const bool lets_in = !lobby_.empty() && !handler_.awaits_service();
  const bool streams = std::ranges::any_of(awaiting_room_, [](const auto& stream) { return stream->has_room(); });
  if (lets_in || streams || std::any_of(parked_.begin(), parked_.end(), ready) || backlogs_.is_due(parked_) ||
      slow_readers_.is_due())
    schedule_batch();
}

// The connection may be in the middle of a call, so it lives until the end of the batch.
void ClientServer::Impl::left(std::shared_ptr<Connection> connection) {
  const auto count = per_address_.find(connection->address());
  if (--count->second.connections == 0) per_address_.erase(count);
  lobby_.erase(connection->id());
  handshakes_.erase(connection->id());
  recent_.erase(connection->id());
  connections_.erase(connection->id());
  left_.push_back(std::move(connection));
  schedule_batch();
}

// Pending operations hold their objects for a moment longer; none of them does anything any more.
void ClientServer::Impl::shut() {
  shut_ = true;
  listeners_.close();
  sessionless_->close();
  unsecured_->close();
  undecided_->close();
  unserved_->close();
  if (tls_) tls_->close();
  parked_.clear();
  awaiting_room_.clear();
  backlogs_.clear();
  lobby_.clear();
  greeted_.clear();
  dropping_.clear();
  for (const auto& [id, connection] : std::exchange(connections_, {})) connection->finish();
  poller_->close();
  for (const auto& channel : channels_) channel->close();
  if (own_threads_) own_threads_->stop();
}

// --- The public face

ClientServer::ClientServer(IoThreads& threads, const ClientServerOptions& options, ClientHandler& handler)
    : impl_(std::make_shared<Impl>(threads.loop(), &threads, options, handler)) {}

ClientServer::ClientServer(asio::io_context& io, const ClientServerOptions& options, ClientHandler& handler)
    : impl_(std::make_shared<Impl>(io, nullptr, options, handler)) {}

ClientServer::~ClientServer() {
  impl_->shut();
}

Status ClientServer::move(const std::string& host, const std::string& address, int32_t port) {
  return impl_->listeners_.move(host, address, port);
}

Status ClientServer::listen() {
  return impl_->listen();
}

uint16_t ClientServer::port() const {
  return impl_->listeners_.port();
}

void ClientServer::send(ConnectionId connection, std::string bytes, bool close, size_t event_bytes,
                        int32_t valid_ms, SharedParts&& shared) {
  Connection* receiver = impl_->recent_.find(connection);
  if (receiver == nullptr) {
    const auto found = impl_->connections_.find(connection);
    if (found == impl_->connections_.end()) return;
    receiver = impl_->recent_.insert(connection, found->second.get(), impl_->connections_.size());
  }
  if (event_bytes > 0 && !receiver->may_owe(event_bytes)) return impl_->give_up(*receiver);
  receiver->send(std::move(bytes), close, valid_ms, std::move(shared));
}

void ClientServer::await_room(ConnectionId connection) {
  const auto found = impl_->connections_.find(connection);
  if (found == impl_->connections_.end()) return;
  impl_->awaiting_room_.push_back(found->second);
  impl_->may_resume();
}

void ClientServer::flush() {
  for (const auto& channel : impl_->channels_) channel->flush();
}

bool ClientServer::part(ConnectionId connection, bool whatever_comes) {
  const auto found = impl_->connections_.find(connection);
  if (found == impl_->connections_.end()) return true;
  const auto keep = found->second;
  return keep->part(whatever_comes);
}

bool ClientServer::is_parting() const {
  return std::ranges::any_of(impl_->channels_, [](const auto& channel) { return channel->partings() > 0; });
}

void ClientServer::close(ConnectionId connection) {
  const auto found = impl_->connections_.find(connection);
  if (found == impl_->connections_.end()) return;
  const auto keep = found->second;
  keep->leave();
}

void ClientServer::reset(ConnectionId connection) {
  const auto found = impl_->connections_.find(connection);
  if (found == impl_->connections_.end()) return;
  const auto keep = found->second;
  keep->reset();
}

uint16_t ClientServer::secure_port() const {
  return impl_->listeners_.secure_port();
}

void ClientServer::adjust(const ClientServerOptions& options) {
  ClientServerOptions& own = impl_->options_;
  own.max_per_address = options.max_per_address;
  own.max_total = options.max_total;
  own.max_handshakes = options.max_handshakes;
  own.max_event_bytes = options.max_event_bytes;
  if (std::exchange(own.max_connects_per_second, options.max_connects_per_second) !=
      options.max_connects_per_second)
    impl_->address_pace_ = AddressPace(options.max_connects_per_second);
}

void ClientServer::stop_accepting() {
  impl_->listeners_.close();
  impl_->accepting_ = false;
  for (const auto& [id, connection] : impl_->connections_) connection->confirm_output();
}

void ClientServer::resume_throttled() {
  impl_->may_resume();
}

std::vector<ConnectionInfo> ClientServer::connections() const {
  std::vector<ConnectionInfo> list;
  list.reserve(impl_->connections_.size());
  for (const auto& [id, connection] : impl_->connections_) list.push_back(connection->info());
  std::sort(list.begin(), list.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return list;
}

bool ClientServer::is_privileged(ConnectionId connection) const {
  const auto found = impl_->connections_.find(connection);
  return found != impl_->connections_.end() && found->second->is_privileged();
}

std::optional<int64_t> ClientServer::first_certificate_expiry() const {
  if (!impl_->options().tls) return std::nullopt;
  std::optional<int64_t> first;
  for (const auto& [id, connection] : impl_->connections_) {
    const reports::ClientCertificate* const shown = connection->certificate();
    if (shown != nullptr && connection->has_session())
      first = std::min(first.value_or(shown->expires_ms), shown->expires_ms);
  }
  return first;
}

size_t ClientServer::size() const {
  return impl_->connections_.size();
}

size_t ClientServer::output_bytes() const {
  size_t bytes = 0;
  for (const auto& [id, connection] : impl_->connections_) bytes += connection->output_bytes();
  return bytes;
}

size_t ClientServer::response_bytes() const {
  return impl_->output_budget_.used_bytes();
}

size_t ClientServer::max_response_bytes() const {
  return impl_->output_budget_.max_bytes();
}

size_t ClientServer::response_room() const {
  return impl_->output_budget_.room();
}

void ClientServer::limit_responses(size_t bytes, size_t ceiling) {
  impl_->output_budget_.set_ceiling(ceiling);
  impl_->output_budget_.set_max_bytes(std::min(bytes, impl_->options_.response_bytes));
}

void ClientServer::limit_uploads(int64_t free_bytes) {
  FrameBudget& budget = impl_->large_frames_;
  const auto buffer_bytes = static_cast<int64_t>(budget.granted_bytes());
  budget.set_limits(impl_->options_.large_frame_bytes, free_bytes + buffer_bytes);
}

ClientServerCounters ClientServer::counters() const {
  ClientServerCounters counters = impl_->counters_;
  counters.slow_readers_closed = impl_->slow_readers_.closed();
  for (const auto& channel : impl_->channels_) counters.late_closes += channel->late_closes();
  return counters;
}

ThreadUsage ClientServer::thread_usage() const {
  const IoThreads& threads = impl_->threads_;
  ThreadUsage usage{threads.size(), 0, IoThreads::loop_cpu_time(), threads.io_cpu_time(), threads.handshake_cpu_time()};
  for (const auto& channel : impl_->channels_) usage.connections += channel->size();
  return usage;
}

size_t ClientServer::handshakes() const {
  return impl_->handshakes_.size();
}

void ClientServer::look_for_certificates() {
  if (impl_->tls_) impl_->tls_->look();
}

}  // namespace paddock::net
