// Connection: one client of the ZooKeeper port. It cuts the input of its Wire into frames for the handler,
// and passes the handler's output to the wire.
//
// Owner: its server, until the end of the batch in which it leaves. Threads: the loop thread. Others may hold
// it for longer, so it frees its buffers when it leaves, together with their shares of the budgets.
//
// With TLS a connection is `securing` until its first bytes arrive, `negotiating` while its handshake is
// queued or runs, and `verifying` while revocation is checked. Then, or at once, it is `silent`. Its first
// bytes are a four-letter word (then it is `closing`) or a connect request. That request waits while the
// handler awaits a service; then the connection is `handshaking` and is not read until it is answered. The
// first bytes sent make it `established`. A connection that sent invalid bytes is `dropping` until the end of
// the batch, then `closing`.
//
// Only an established connection moves to an I/O thread, and it never moves back.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/jute/frame_splitter.h"
#include "server/net/clients/client_server.h"
#include "server/net/clients/frame_budget.h"
#include "server/net/clients/output_budget.h"
#include "server/net/clients/work_shares.h"
#include "server/net/receive_buffer.h"
#include "server/net/socket_owner.h"
#include "server/net/tls/tls_accept.h"
#include "server/net/wires/socket_wire.h"
#include "server/net/wires/wire_channel.h"

namespace paddock::net {

class Connection;

// What a connection needs of its server.
class ConnectionOwner {
 public:
  virtual ~ConnectionOwner() = default;
  virtual const ClientServerOptions& options() const = 0;
  virtual ClientHandler& handler() = 0;
  // Where a connection reads that holds no begun frame: so idle connections hold no buffer. Empty between
  // uses.
  virtual jute::FrameSplitter& scratch() = 0;
  virtual ClientServerCounters& counters() = 0;
  virtual const WorkShares& shares() const = 0;
  virtual FrameBudget& large_frames() = 0;
  virtual OutputBudget& output_budget() = 0;
  virtual Poller& poller() = 0;
  // The I/O thread to which an established connection should move now; null: it stays on the loop.
  virtual WireChannel* channel_to_move_to() = 0;
  // Something happened: on_batch_end() is due.
  virtual void schedule_batch() = 0;
  // Not read any more until resume(); the owner asks wants_to_resume() at its own pace.
  virtual void park(std::shared_ptr<Connection> connection) = 0;
  virtual const BufferPermits& buffer_permits() const = 0;
  // Its connect request is there, and the handler awaits a service: let_in(), soon.
  virtual void await_service(std::shared_ptr<Connection> connection) = 0;
  // Its session was accepted: a parked connection may go on.
  virtual void may_resume() = 0;
  // Its socket has taken all output that was waiting.
  virtual void output_taken() = 0;
  // To be closed when the handler has had its chance to send last words: behind on_batch_end().
  virtual void close_after_batch(std::shared_ptr<Connection> connection) = 0;
  // Closing, but its output is not taken: not to be waited for longer than for a session.
  virtual void closing_slowly(ConnectionId connection) = 0;
  // TLS: a handshake begins (false: there are too many, the connection has to go), and came to its end.
  virtual bool handshake_begins(const Connection& connection) = 0;
  // Its ClientHello has arrived: negotiate(), in the order of these calls.
  virtual void queue_handshake(std::shared_ptr<Connection> connection) = 0;
  virtual HandshakeHandle run_handshake(DetachedStream stream,
                                        std::function<void(Result<DetachedStream>)> done) = 0;
  virtual void handshake_done(Connection& connection, bool resumed) = 0;
  virtual void handshake_failed(const Connection& connection, std::string_view why) = 0;
  virtual TlsContexts& tls() = 0;
  // A frame of that length is not read; `begun`: what is there of it.
  virtual void frame_refused(const Connection& connection, int32_t length, std::string_view begun) = 0;
  // Likewise, because the handler has no room for it.
  virtual void large_frame_refused(const Connection& connection, int32_t length, std::string_view begun) = 0;
  // The first bytes are no request: what else is spoken there; or no TLS where nothing else is.
  virtual void other_protocol_met(const Connection& connection, std::string_view first) = 0;
  virtual void no_tls_met(const Connection& connection, std::string_view first) = 0;
  // A frame has begun that may be too long: asks for refuse_undecided() in a moment.
  virtual void await_type(ConnectionId connection) = 0;
  // The last call about a connection.
  virtual void left(std::shared_ptr<Connection> connection) = 0;
};

class Connection final : public std::enable_shared_from_this<Connection>, private WireListener {
 public:
  // What speaks there: the protocol itself, TLS, or whichever the first byte tells.
  enum class Language : uint8_t { plain, tls, either };

  Connection(ConnectionId id, std::string address, std::string remote, std::shared_ptr<WorkShare> share,
             Language language, ConnectionOwner& owner);

  void start(DetachedStream stream);
  // An I/O thread may own the socket later, so its ends are kept here.
  void note_loopback(const SocketEnds& ends) { loopback_ends_ = std::make_unique<const SocketEnds>(ends); }
  bool is_privileged() const { return loopback_ends_ && is_peer_privileged(*loopback_ends_); }
  // See ClientServer::send().
  void send(std::string&& bytes, bool close, int32_t valid_ms = 0, SharedParts&& shared = {});
  // From now on output_bytes() also counts the few kilobytes that are on their way to an I/O thread.
  void confirm_output() { wire_->confirm_output(); }
  // Counts events that are about to be sent. False: it has not taken those before them.
  [[nodiscard]] bool may_owe(size_t event_bytes);
  // For ClientServer::await_room(). A connection that has ended has room.
  bool has_room() const;
  bool has_turn() const;
  // Closes at once and tells the owner: after an error, or because the peer is gone.
  void leave();
  // As leave(), but lets the peer read what has been sent.
  void finish();
  // As leave(), but also discards what the kernel has yet to send.
  void reset() { leave(Wire::Ending::reset); }
  // See ClientServer::part().
  [[nodiscard]] bool part(bool whatever_comes);
  bool wants_to_resume() const;
  // It would, were its address not in debt: the next round may do.
  bool awaits_round() const;
  void resume();
  // After ConnectionOwner::await_service(), whether there is a service or not: the handler answers now. A
  // client that has hung up meanwhile is not heard: it may be served elsewhere by now.
  void let_in();
  // After ConnectionOwner::queue_handshake(): passes the socket to a handshake thread, unless it has left.
  void negotiate();
  void close_after_flush();
  // What had begun is still too little to say that it may be that long.
  void refuse_undecided();
  // Reads about `max_bytes` at most without delivering them. Returns false if it has stopped at that limit.
  // Requires: is_parked().
  [[nodiscard]] bool read_ahead(size_t max_bytes);
  bool has_unread_input() { return wire_->has_input(); }
  // See Wire::is_acknowledged().
  bool is_acknowledged() { return wire_->is_acknowledged(); }
  // While the BacklogWatch reports on the client, the parts of a large frame may be old and are not reported.
  void set_watched(bool is_watched) { is_watched_ = is_watched; }
  // Returns the number of undelivered pings that no earlier call has counted.
  int32_t take_backlog_pings();
  // Its server has queued another deadline for the session, which replaces the pending one.
  void renew_deadline() { ++deadlines_; }
  // Called for each deadline that passes. Returns false if a later one has replaced it.
  bool is_last_deadline() { return --deadlines_ <= 0; }
  // Returns whether bytes have arrived since the last call.
  bool take_heard() { return std::exchange(heard_, false); }

  ConnectionId id() const { return id_; }
  const std::string& address() const { return address_; }
  bool is_securing() const { return phase_ == Phase::securing || phase_ == Phase::verifying; }
  bool is_negotiating() const { return phase_ == Phase::negotiating; }
  bool has_session() const { return phase_ == Phase::established; }
  size_t output_bytes() const { return wire_->unsent(); }
  // The memory of that output, and about how much of it is shared instead.
  size_t copied_bytes() const { return copies_.bytes(); }
  size_t shared_bytes() const { return output_bytes() - std::min(output_bytes(), copied_bytes()); }
  // When the socket last took some of the queued output, or when that began to wait.
  std::chrono::steady_clock::time_point written_at() const { return written_at_; }
  void retry_output() { wire_->retry_output(); }
  // It is not read because of its own unsent responses, or those of all connections.
  bool awaits_output() const;
  // Only the latter.
  bool awaits_output_budget() const;
  // The expected size of the response for which its next request waits. 0: it does not wait.
  size_t deferred_bytes() const { return deferred_bytes_; }
  // Call it when the client has taken no output for a while. If the client sends meanwhile, it may be unable to
  // read until that is done, and only the OutputBudget limits its responses from now on.
  void detect_blocked_sender();
  // The memory of the input that is read and not delivered.
  size_t input_bytes() const;
  // The input that an I/O thread has been allowed to fetch for the next read_ahead().
  size_t reserved_input_bytes() const { return relay_.extra_window(); }
  bool is_parked() const { return parked_ && has_session(); }
  std::chrono::steady_clock::time_point parked_at() const { return parked_at_; }
  bool awaits_frame_budget() const { return claim_.is_waiting(); }
  // See FrameBudget::expedite(). Requires: awaits_frame_budget().
  void expedite_upload(std::chrono::steady_clock::time_point time) {
    owner_.large_frames().expedite(claim_, time);
  }
  // It holds the memory for a large frame, and its client has sent nothing of it after `time`.
  bool has_stalled_upload(std::chrono::steady_clock::time_point time);
  // Call it regularly while the connection is parked, because its client may send nothing more.
  void release_used_claim();
  ConnectionInfo info() const;
  const reports::ClientCertificate* certificate() const { return certificate_.get(); }

 private:
  enum class Phase : uint8_t {
    securing,
    negotiating,
    verifying,
    silent,
    handshaking,
    established,
    dropping,
    closing,
    gone
  };

  // --- WireListener
  void prefetch() override;
  void on_readable() override;
  void on_written() override;
  void on_lost() override { lose(); }
  void on_parted(bool whatever_comes) override;

  void arm_read();
  void read();
  bool find_language();
  bool begin_tls();
  void negotiated(Result<DetachedStream> stream);
  void verified(Result<DetachedStream> stream);
  void fail_handshake(std::string_view why);
  void deliver(jute::FrameSplitter& input, Turn& turn);
  void charge_shared_output();
  bool deliver_first(jute::FrameSplitter& input);
  bool deliver_frames(jute::FrameSplitter& input, Turn& turn);
  void park();
  void await_service();
  // Whether the frame that begins there may come in. Undecided: too little of it is there.
  enum class Admission { taken, undecided, refused };
  Admission admission_of(std::string_view begun);
  void await_rest(std::string_view begun);
  bool defers(std::string_view input);
  void keep_rest(jute::FrameSplitter& input);
  bool must_wait() const;
  void move_to_thread();
  void note_blocking();
  bool is_read() const;
  // The other side, or the network, has ended it.
  void lose();
  void drop();

  void leave(Wire::Ending ending);

  // The members that every request needs come first, so that they share cache lines.
  ConnectionOwner& owner_;
  const ConnectionId id_;
  const std::shared_ptr<WorkShare> share_;
  std::unique_ptr<jute::FrameSplitter> begun_;  // what the scratch buffer could not keep
  Wire* wire_ = &socket_;                       // `socket_`, and `relay_` after the move
  Language language_;
  Phase phase_ = Phase::silent;
  bool let_in_ = false;      // has awaited a service long enough
  bool undecided_ = false;   // the frame that has begun may be too long
  bool word_asked_ = false;  // the first bytes are known to be no word
  bool heard_ = false;
  bool is_watched_ = false;
  bool parked_ = false;
  bool unread_ = false;  // parked when there was something to read
  bool has_large_buffer_ = false;  // begun_ was sized for a large frame that has been delivered
  bool sends_first_ = false;       // see detect_blocked_sender()
  bool sends_much_ = false;        // its last read was large
  bool is_delivering_ = false;     // the handler may have a view into begun_
  int32_t deadlines_ = 1;
  size_t deferred_bytes_ = 0;
  ReceiveCap receive_cap_;
  FrameBudget::Claim claim_;
  size_t unscanned_bytes_ = 0;  // at the end of the input, for take_backlog_pings()
  std::optional<std::chrono::steady_clock::time_point> blocked_since_;
  SocketWire socket_;
  RelayWire relay_;
  OutputBudget::Account copies_;
  std::chrono::steady_clock::time_point written_at_;
  std::chrono::steady_clock::time_point parked_at_;
  std::chrono::steady_clock::time_point uploaded_at_;  // the last progress of the claimed frame
  size_t event_bytes_ = 0;  // sent since all output was last taken
  const std::string address_;
  const std::string remote_;
  std::unique_ptr<const SocketEnds> loopback_ends_;
  std::unique_ptr<HandshakeHandle> handshake_;  // while negotiating
  std::shared_ptr<const reports::ClientCertificate> certificate_;
};

}  // namespace paddock::net
