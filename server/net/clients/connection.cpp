#include "server/net/clients/connection.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cstring>
#include <utility>

#include "protocol/base/id_cache.h"
#include "protocol/client/ping_scan.h"
#include "protocol/jute/endian.h"
#include "server/net/clients/frame_limit.h"
#include "server/net/tls/certificate_ends.h"
#include "server/net/tls/subject_name.h"

namespace paddock::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr size_t kReadBytes = 64 << 10;        // into the buffer of all
constexpr size_t kReadBehindBegun = 16 << 10;  // into a connection's own
constexpr size_t kFirstReadAhead = 256;        // most connections that wait hold only a ping
constexpr size_t kChargedBytes = 64 << 10;
constexpr size_t kMaxExtraWindow = 1 << 20;  // per call of read_ahead()
// A delayed request below this size does not hold up the uploads of others. Larger ones keep their turn, so
// that backpressure does not fill the free memory with them.
constexpr size_t kYieldingFrameBytes = 256 << 10;
// A connect request has 45 bytes; nobody who has not said hello makes us hold more than this.
constexpr int32_t kFirstFrameLimit = 4096;
// Four bytes and the argument of stmk.
constexpr size_t kWordBytes = 12;

// With less unsent output, a connection has room for the next piece of a stream.
constexpr size_t kRoomBytes = 256 << 10;

FrameLimit frame_limit_of(const ClientServerOptions& options) {
  return FrameLimit(options.max_frame, options.max_large_read);
}

// `address` is as address_text() writes it.
void count_plaintext(ClientServerCounters& counters, std::string_view address) {
  const bool is_local = address.starts_with("127.") || address == "0:0:0:0:0:0:0:1";
  ++(is_local ? counters.plaintext_local : counters.plaintext_remote);
}

}  // namespace

Connection::Connection(ConnectionId id, std::string address, std::string remote,
                       std::shared_ptr<WorkShare> share, Language language, ConnectionOwner& owner)
    : owner_(owner),
      id_(id),
      share_(std::move(share)),
      language_(language),
      receive_cap_(owner.buffer_permits(), owner.options().max_uncapped_uploaders),
      socket_(owner.poller(), *this),
      relay_(*this),
      address_(std::move(address)),
      remote_(std::move(remote)) {}

void Connection::start(DetachedStream stream) {
  receive_cap_.accepted(stream.descriptor());
  if (!socket_.attach(std::move(stream))) return lose();
  if (language_ == Language::plain) count_plaintext(owner_.counters(), address_);
  if (language_ == Language::tls && !begin_tls()) return leave();
  arm_read();
}

// --- TLS

// Looks at the first bytes without reading them. Returns true if they are to be read as plain bytes.
bool Connection::find_language() {
  error_code error;
  const std::string first = socket_.stream().peek(error);
  if (error == asio::error::would_block) return socket_.await_new_input(), false;
  const bool is_tls = first.starts_with(kFirstByteOfTls);
  if (language_ == Language::either) {
    if (!is_tls && !first.empty()) count_plaintext(owner_.counters(), address_);
    if (!is_tls) return language_ = Language::plain, true;
    if (!begin_tls()) return leave(), false;
  }
  if (first.empty()) return finish(), false;  // a TCP health check, not a refused client
  if (!is_tls) {
    owner_.no_tls_met(*this, first);
    finish();
    return false;
  }
  phase_ = Phase::negotiating;
  owner_.queue_handshake(shared_from_this());
  return false;
}

void Connection::negotiate() {
  if (phase_ != Phase::negotiating) return;
  handshake_ = std::make_unique<HandshakeHandle>(
      owner_.run_handshake(socket_.detach(), [weak = weak_from_this()](Result<DetachedStream> stream) {
        if (const auto self = weak.lock()) self->negotiated(std::move(stream));
      }));
}

bool Connection::begin_tls() {
  language_ = Language::tls;
  phase_ = Phase::securing;
  return owner_.handshake_begins(*this);
}

// Input after the handshake stays unread until the client's identity is verified.
void Connection::negotiated(Result<DetachedStream> stream) {
  handshake_.reset();
  if (!stream) return fail_handshake(stream.fault().message);
  phase_ = Phase::verifying;
  verify_client(owner_.tls(), std::move(*stream), address_,
                [weak = weak_from_this()](Result<DetachedStream> checked) {
                  if (const auto self = weak.lock()) self->verified(std::move(checked));
                });
}

void Connection::verified(Result<DetachedStream> stream) {
  if (phase_ != Phase::verifying) return;
  if (!stream) return fail_handshake(stream.fault().message);
  if (!socket_.attach(std::move(*stream))) return lose();
  const TlsSession& tls = *socket_.stream().tls();
  owner_.handshake_done(*this, tls.is_resumed());
  phase_ = Phase::silent;
  if (const certs::CertificatePtr certificate = tls.peer_certificate()) {
    certificate_ = std::make_shared<const reports::ClientCertificate>(
        reports::ClientCertificate{subject_name(certificate.get()), issuer_name(certificate.get()),
                                   unix_time_of(X509_get0_notAfter(certificate.get())) * 1000});
    owner_.handler().on_certificate(id_, certificate_->subject);
  }
  arm_read();
}

void Connection::fail_handshake(std::string_view why) {
  owner_.handshake_failed(*this, why);
  finish();
}

// --- In

void Connection::arm_read() {
  if (!parked_ && is_read()) wire_->want_input();
}

void Connection::prefetch() {
  prefetch_object(this);
  owner_.handler().prefetch(id_);
}

// A parked connection asks for this only in await_service().
void Connection::on_readable() {
  if (!parked_) return read();
  if (phase_ == Phase::silent && socket_.stream().is_hung_up()) leave();
}

void Connection::read() {
  if (!is_read()) return;
  if (!owner_.shares().may_work(*share_)) {
    unread_ = true;
    return park();
  }
  Turn turn(owner_.shares(), *share_);
  if ((language_ == Language::either || phase_ == Phase::securing) && !find_language()) return;
  jute::FrameSplitter& input = begun_ ? *begun_ : owner_.scratch();
  error_code error;
  const std::span<char> space = input.space(begun_ ? kReadBehindBegun : kReadBytes);
  const size_t count = wire_->read_some(space.first(receive_cap_.read_size(space.size())), error);
  receive_cap_.note_read(count);
  if (count == 0) return error == asio::error::would_block ? arm_read() : lose();
  owner_.counters().bytes_received += count;
  owner_.schedule_batch();
  input.commit(count);
  unscanned_bytes_ += count;
  sends_much_ = count >= kReadBehindBegun;
  heard_ = true;
  deliver(input, turn);
}

// An error or the end of the stream is met again when the backlog has been delivered.
bool Connection::read_ahead(size_t max_bytes) {
  const size_t max_input_bytes = input_bytes() + max_bytes;
  size_t total = 0;
  while (wire_->has_input()) {
    // A frame that does not fit must not get its buffer here, because the FrameBudget would not count it.
    if (total >= max_bytes || input_bytes() >= max_input_bytes) return false;
    if (!begun_)
      begun_ = std::make_unique<jute::FrameSplitter>(frame_limit_of(owner_.options()).widest());
    error_code error;
    const size_t wanted = std::clamp(begun_->pending().size(), kFirstReadAhead, kReadBytes);
    const size_t count = wire_->read_some(begun_->space(wanted), error);
    if (count == 0) break;
    begun_->commit(count);
    unscanned_bytes_ += count;
    owner_.counters().bytes_received += count;
    total += count;
    heard_ = true;
    unread_ = false;
  }
  // An I/O thread has probably stopped at the end of its window.
  if (total >= kInputWindow / 2 && total < max_bytes)
    relay_.widen_window(std::min(max_bytes - total, kMaxExtraWindow));
  // The sender may only need a moment to fill the window again.
  return total == 0 || total < max_bytes;
}

// The next read allocates the whole first frame.
size_t Connection::input_bytes() const {
  const std::string_view input = begun_ ? begun_->pending() : std::string_view();
  const int32_t length = input.size() < 4 ? 0 : jute::load_int(input.data());
  const bool is_valid = length >= 0 && length <= frame_limit_of(owner_.options()).widest();
  return std::max(input.size(), is_valid ? static_cast<size_t>(length) : 0);
}

int32_t Connection::take_backlog_pings() {
  std::string_view input = begun_ ? begun_->pending() : std::string_view();
  input.remove_prefix(input.size() - std::min(input.size(), unscanned_bytes_));
  const int32_t pings = client::scan_pings(input);
  unscanned_bytes_ = input.size();
  return pings;
}

void Connection::deliver(jute::FrameSplitter& input, Turn& turn) {
  is_delivering_ = true;
  const bool first_done = phase_ != Phase::silent || deliver_first(input);
  if (first_done && !deliver_frames(input, turn)) drop();
  is_delivering_ = false;
  keep_rest(input);
  arm_read();
  owner_.handler().on_worked(id_, turn.end());
  charge_shared_output();
}

// A shared value takes no time until the batch ends. Without a charge in advance, all connections of an
// address could add a large write to the same batch. The output after that write takes turns (poller.h).
void Connection::charge_shared_output() {
  constexpr size_t kBytesPerNanosecond = 2;  // about the speed of a copy
  const size_t bytes = std::min(owner_.handler().shared_output_bytes_of(id_), SocketWire::kBytesPerWrite);
  if (bytes >= kChargedBytes)
    owner_.shares().charge(*share_, std::chrono::nanoseconds(bytes / kBytesPerNanosecond));
}

// True: what follows are frames of somebody who said hello. False: not enough yet, or it was a word.
bool Connection::deliver_first(jute::FrameSplitter& input) {
  if (input.pending().size() < 4) return false;
  if (!word_asked_) {
    word_asked_ = true;
    if (auto text = owner_.handler().on_word(id_, input.pending().substr(0, kWordBytes))) {
      send(std::move(*text), true);
      return false;
    }
  }
  const int32_t length = jute::load_int(input.pending().data());
  if (length > kFirstFrameLimit || length < 0) {
    owner_.other_protocol_met(*this, input.pending());
    drop();
    return false;
  }
  return true;
}

// False: the connection is to be dropped.
bool Connection::deliver_frames(jute::FrameSplitter& input, Turn& turn) {
  size_t delivered_bytes = 0;  // of the last frame
  while (is_read()) {
    if (phase_ == Phase::silent && !let_in_ && owner_.handler().awaits_service())
      return await_service(), true;
    release_used_claim();
    if (must_wait() || turn.is_over()) {
      // The handler may have copied that frame, and the wait can be long.
      has_large_buffer_ |= delivered_bytes > std::max(kReadBehindBegun, input.pending().size());
      park();
      return true;
    }
    const Admission admission = admission_of(input.pending());
    if (admission != Admission::taken) return admission == Admission::undecided;
    if (defers(input.pending())) return park(), true;
    const auto frame = input.next();
    if (!frame) return await_rest(input.pending()), true;
    if (claim_.stage != FrameBudget::Stage::none) {
      owner_.large_frames().received(claim_);
      has_large_buffer_ = true;
    }
    if (phase_ == Phase::silent) phase_ = Phase::handshaking;
    delivered_bytes = frame->size();
    if (!owner_.handler().on_frame(id_, *frame)) return false;
  }
  return true;
}

// Whether the first frame of `input` must wait, because there is no memory for its response. One that has
// waited is let in by must_wait().
bool Connection::defers(std::string_view input) {
  const OutputBudget& budget = owner_.output_budget();
  if (std::exchange(deferred_bytes_, 0) > 0 || budget.room() > 0) return false;
  const auto length = static_cast<size_t>(jute::load_int(input.data()));
  if (input.size() - sizeof(int32_t) < length) return false;
  const size_t bytes = owner_.handler().response_bytes(id_, input.substr(sizeof(int32_t), length));
  if (budget.excess_for(bytes) > 0) deferred_bytes_ = bytes;
  return deferred_bytes_ > 0;
}

// `begun`: an incomplete frame. The next read would allocate all of it.
void Connection::await_rest(std::string_view begun) {
  if (begun.size() < 4) return;
  const auto length = static_cast<size_t>(jute::load_int(begun.data()));
  if (length <= kReadBytes) return;
  // On a slow link, the frame can take longer than the session timeout, and no ping can pass it.
  if (!is_watched_ && take_heard()) owner_.handler().on_backlog(id_, true, false);
  if (owner_.options().large_frame_bytes == SIZE_MAX) return;
  if (receive_cap_.note_upload()) wire_->cap_input();
  if (claim_.stage == FrameBudget::Stage::none) owner_.large_frames().request(claim_, length);
  uploaded_at_ = std::chrono::steady_clock::now();
  if (claim_.is_waiting()) park();
}

// Unread input shows that the delay is the server's, for example after a pause.
bool Connection::has_stalled_upload(std::chrono::steady_clock::time_point time) {
  return claim_.stage == FrameBudget::Stage::slow && !parked_ && uploaded_at_ <= time && !wire_->has_input();
}

// The handler may hold a copy of the frame for as long as it throttles.
void Connection::release_used_claim() {
  if (claim_.stage != FrameBudget::Stage::received) return;
  if (!owner_.handler().throttled(id_)) return owner_.large_frames().release(claim_);
  if (claim_.bytes >= kYieldingFrameBytes || !parked_ || !owner_.handler().is_rate_limited(id_)) return;
  // Short waits keep their turn, or a fast pipeline would fill the free memory.
  if (std::chrono::steady_clock::now() - parked_at_ >= FrameBudget::kPatience)
    owner_.large_frames().yield_turn(claim_);
}

Connection::Admission Connection::admission_of(std::string_view begun) {
  const FrameLimit::Verdict verdict = frame_limit_of(owner_.options()).verdict(begun);
  const bool undecided = verdict == FrameLimit::Verdict::undecided;
  if (undecided && begun.size() >= 4 && !std::exchange(undecided_, true)) owner_.await_type(id_);
  if (undecided) return Admission::undecided;
  undecided_ = false;
  const int32_t length = jute::load_int(begun.data());
  if (verdict == FrameLimit::Verdict::too_large ||
      (verdict == FrameLimit::Verdict::large_read && !owner_.handler().may_send_large_reads(id_))) {
    owner_.frame_refused(*this, length, begun.substr(4));
    return Admission::refused;
  }
  if (length <= owner_.options().large_request || owner_.handler().has_room(length)) return Admission::taken;
  owner_.large_frame_refused(*this, length, begun.substr(4));
  return Admission::refused;
}

void Connection::refuse_undecided() {
  if (!undecided_ || !is_read() || !begun_) return;
  const std::string_view begun = begun_->pending();
  owner_.frame_refused(*this, jute::load_int(begun.data()), begun.substr(4));
  drop();
}

bool Connection::must_wait() const {
  return phase_ == Phase::handshaking || claim_.is_waiting() || awaits_output() ||
         (phase_ == Phase::established && owner_.handler().throttled(id_));
}

bool Connection::awaits_output() const {
  return (!sends_first_ && output_bytes() > owner_.options().max_output_bytes) || awaits_output_budget();
}

bool Connection::awaits_output_budget() const {
  const OutputBudget& budget = owner_.output_budget();
  if (budget.allows_backlog(sends_first_)) return false;
  return copied_bytes() + owner_.handler().held_output_bytes_of(id_) > OutputBudget::kFloorBytes ||
         budget.excess_for(deferred_bytes_) > 0;
}

void Connection::detect_blocked_sender() {
  if (!sends_first_ && phase_ == Phase::established && wire_->is_blocked() && awaits_output())
    sends_first_ = wire_->has_input();
}

// The scratch buffer belongs to everybody: what is left of this connection's bytes moves out of it.
void Connection::keep_rest(jute::FrameSplitter& input) {
  const size_t rest = input.pending().size();
  std::unique_ptr<jute::FrameSplitter> large_buffer;
  if (std::exchange(has_large_buffer_, false)) large_buffer = std::move(begun_);
  if (&input == begun_.get()) {
    if (rest == 0 || !is_read()) begun_.reset();
    return;
  }
  if (rest > 0 && is_read()) {
    begun_ = std::make_unique<jute::FrameSplitter>(frame_limit_of(owner_.options()).widest());
    const auto space = begun_->space(rest);
    std::memcpy(space.data(), input.pending().data(), rest);
    begun_->commit(rest);
  }
  input.skip(rest);
}

bool Connection::is_read() const {
  return phase_ == Phase::securing || phase_ == Phase::silent || phase_ == Phase::handshaking ||
         phase_ == Phase::established;
}

void Connection::drop() {
  if (!is_read()) return;
  phase_ = Phase::dropping;
  owner_.close_after_batch(shared_from_this());
  owner_.schedule_batch();
}

void Connection::park() {
  parked_ = true;
  parked_at_ = std::chrono::steady_clock::now();
  // A pipeline of smaller requests fills the buffer as an upload does.
  if (sends_much_ && receive_cap_.note_upload()) wire_->cap_input();
  owner_.park(shared_from_this());
  owner_.schedule_batch();
}

// Its end is looked out for: until then it counts against the limits of its address.
void Connection::await_service() {
  parked_ = true;
  owner_.await_service(shared_from_this());
  socket_.want_input();
}

void Connection::let_in() {
  if (!is_read()) return;
  if (socket_.stream().is_hung_up()) return leave();
  let_in_ = true;
  resume();
}

bool Connection::wants_to_resume() const {
  return !is_read() || (!must_wait() && owner_.shares().may_work(*share_));
}

bool Connection::awaits_round() const {
  return is_read() && !must_wait() && !owner_.shares().may_work(*share_);
}

void Connection::resume() {
  parked_ = false;
  if (!is_read()) return;
  // Not by way of the loop: those that have whole frames would take every round before it.
  if (std::exchange(unread_, false) || !begun_) return read();
  Turn turn(owner_.shares(), *share_);
  deliver(*begun_, turn);
}

// --- Out

void Connection::send(std::string&& bytes, bool close, int32_t valid_ms, SharedParts&& shared) {
  if (phase_ == Phase::closing || phase_ == Phase::gone) return;
  // Without TLS in place there is no way to say anything.
  if (phase_ < Phase::silent) return close ? finish() : void();
  if (!close && (phase_ == Phase::silent || phase_ == Phase::handshaking)) {
    phase_ = Phase::established;
    owner_.may_resume();
  }
  if (!close && wire_ == &socket_) move_to_thread();
  // Large answers are copied for long; of small ones the clock would cost more.
  std::optional<Turn> turn;
  const size_t size = bytes.size() + size_of(shared);
  const size_t copied = bytes.size() + shared.size() * sizeof(SharedParts::value_type);
  if (size >= kChargedBytes) turn.emplace(owner_.shares(), *share_);
  owner_.counters().bytes_sent += size;
  const bool is_open = shared.empty() ? wire_->send(std::move(bytes), valid_ms)
                                      : wire_->send(std::move(bytes), std::move(shared), valid_ms);
  if (!is_open) return lose();
  if (output_bytes() > 0) {
    if (copied_bytes() == 0) written_at_ = std::chrono::steady_clock::now();
    copies_.add(owner_.output_budget(), size, copied);
  }
  note_blocking();
  if (close) close_after_flush();
}

// No output is queued at this point, and input that was read stays here, so the move keeps the order of both.
void Connection::move_to_thread() {
  if (phase_ != Phase::established || socket_.is_blocked()) return;
  WireChannel* const channel = owner_.channel_to_move_to();
  if (channel == nullptr) return;
  relay_.attach(*channel, socket_.detach());
  wire_ = &relay_;
  arm_read();
}

// A large answer on its way is no reason to go, nor are events that come as fast as they are taken.
bool Connection::may_owe(size_t event_bytes) {
  if (output_bytes() == 0) event_bytes_ = 0;
  event_bytes_ += event_bytes;
  const size_t limit = owner_.options().max_event_bytes;
  return limit == 0 || std::min(event_bytes_, output_bytes()) <= limit;
}

bool Connection::has_room() const {
  if (phase_ != Phase::established) return true;
  return output_bytes() < kRoomBytes &&
         (copied_bytes() <= OutputBudget::kFloorBytes || owner_.output_budget().room() > 0);
}

bool Connection::has_turn() const {
  return owner_.shares().may_work(*share_);
}

void Connection::on_written() {
  note_blocking();
  copies_.settle(owner_.output_budget(), output_bytes());
  if (output_bytes() > 0) {
    written_at_ = std::chrono::steady_clock::now();
    return;
  }
  if (phase_ == Phase::closing) return finish();
  owner_.output_taken();
}

void Connection::note_blocking() {
  if (wire_->is_blocked() == blocked_since_.has_value()) return;
  const auto now = std::chrono::steady_clock::now();
  const auto since = std::exchange(blocked_since_, std::nullopt);
  if (!since) {
    blocked_since_ = now;
  } else if (now - *since >= kLate) {
    owner_.handler().on_taken_late(id_, std::chrono::duration_cast<std::chrono::milliseconds>(now - *since));
  }
}

void Connection::close_after_flush() {
  if (phase_ == Phase::gone) return;
  phase_ = Phase::closing;
  wire_->confirm_output();
  if (output_bytes() == 0) return finish();
  owner_.closing_slowly(id_);
}

// What it says from now on is not carried out.
bool Connection::part(bool whatever_comes) {
  if (phase_ == Phase::gone) return true;
  if (phase_ != Phase::established || (begun_ && !whatever_comes)) return false;
  if (wire_->part(whatever_comes) != Wire::Parting::done) return false;
  leave();
  return true;
}

void Connection::on_parted(bool whatever_comes) {
  owner_.handler().on_parted(id_, whatever_comes);
  leave();
}

void Connection::lose() {
  if (phase_ != Phase::closing) ++owner_.counters().dropped;
  leave();
}

void Connection::finish() {
  leave(Wire::Ending::gently);
}

void Connection::leave() {
  leave(Wire::Ending::abruptly);
}

void Connection::leave(Wire::Ending ending) {
  if (phase_ == Phase::gone) return;
  phase_ = Phase::gone;
  // The next upload gets the claim at once, but the BacklogWatch may hold this object for another 100 ms.
  // During a delivery, the handler still reads the buffer, and keep_rest() frees it afterwards.
  if (!is_delivering_) begun_.reset();
  owner_.large_frames().release(claim_);
  copies_.settle(owner_.output_budget(), 0);
  deferred_bytes_ = 0;
  if (handshake_) handshake_->cancel();
  wire_->close(ending);
  owner_.left(shared_from_this());
}

ConnectionInfo Connection::info() const {
  // Who waits for a turn is about to be read.
  const bool reads = phase_ == Phase::established && !(parked_ && must_wait());
  const bool writes = phase_ != Phase::closing && output_bytes() > 0;
  return ConnectionInfo{
      id_,         remote_, (reads ? 1 : 0) + (writes ? 4 : 0), output_bytes(), language_ == Language::tls,
      certificate_};
}

}  // namespace paddock::net
