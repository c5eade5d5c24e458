#include "server/http/connection.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include <utility>

#include "server/http/worker.h"
#include "server/net/farewell.h"

namespace paddock::http {
namespace {

constexpr size_t kReadBytes = 64 << 10;
// One connection writes this much before the others have their turn.
constexpr size_t kWriteBytes = 128 << 10;
// A client may take nothing for this long while others wait for the memory of its response.
constexpr int64_t kContestedStallMs = 5000;

bool must_retry(const boost::system::error_code& error) {
  return error == boost::asio::error::would_block || error == boost::asio::error::interrupted;
}

void tune_socket(boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code ignored;
  socket.non_blocking(true, ignored);
  const auto set = [&](int level, int name, int value) {
    setsockopt(socket.native_handle(), level, name, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  // A large response must wait in its own stream, not in the kernel in front of the other streams.
  set(IPPROTO_TCP, TCP_NOTSENT_LOWAT, static_cast<int>(kWriteBytes));
  // Nothing else would end a quiet watch of a host that has failed.
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 30);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 15);
}

}  // namespace

Connection::Connection(Worker& worker, net::Stream stream, std::unique_ptr<Responder> responder)
    : worker_(worker),
      stream_(std::move(stream)),
      responder_(std::move(responder)),
      first_bytes_due_(worker.state().now.plus_ms(responder_->limits.head_timeout_ms)) {
  tune_socket(stream_.socket());
  responder_->receive_cap.accepted(stream_.socket().native_handle());
}

void Connection::start() {
  receive({});
  read();
}

void Connection::await_input() {
  if (closed_ || reading_ || input_ended_ || (session_ && !session_->wants_input())) return;
  reading_ = true;
  stream_.wait_readable([self = shared_from_this()](const boost::system::error_code&) { self->read(); });
}

void Connection::read() {
  if (closed_) return;
  reading_ = true;
  if (worker_.hooks_.is_congested()) return worker_.to_read_.push_back(shared_from_this());
  reading_ = false;
  worker_.read_clock();
  std::string& space = worker_.read_buffer_;
  space.resize(kReadBytes);
  boost::system::error_code error;
  net::ReceiveCap& cap = responder_->receive_cap;
  const size_t count = stream_.read_some(boost::asio::buffer(space, cap.read_size(kReadBytes)), error);
  cap.note_read(count);
  if (error == boost::asio::error::eof && session_ && responder_->limits.serves_half_closed) {
    input_ended_ = true;
    session_->end_input();
    return flush_soon();
  }
  if (error && !must_retry(error)) return close();
  if (count > 0) receive({space.data(), count});
  await_input();
}

void Connection::receive(std::string_view bytes) {
  if (session_) {
    session_->receive(bytes);
    if (session_->has_urgent_output()) flush_soon();
    if (worker_.hooks_.has_report()) worker_.schedule_round_end();
    return;
  }
  first_bytes_ += bytes;
  auto opened = responder_->open_session(first_bytes_);
  if (!opened) return close(opened.fault().message);
  session_ = std::move(*opened);
  if (!session_ || first_bytes_.empty()) return;
  session_->receive(std::exchange(first_bytes_, {}));
  flush_soon();
}

void Connection::flush_soon() {
  if (std::exchange(flush_pending_, true)) return;
  worker_.to_flush_.push_back(shared_from_this());
  worker_.schedule_round_end();
}

void Connection::flush() {
  flush_pending_ = false;
  if (!session_) return;
  if (awaits_room_) {
    // A client that has broken the protocol and does not read gets no explanation.
    if (!session_->failure().empty()) close(session_->failure());
    return;
  }
  if (!unsent_.empty() && !write(std::exchange(unsent_, {}))) return;
  std::string& out = worker_.write_buffer_;
  out.clear();
  session_->produce(out, kWriteBytes);
  if (!responder_->rejection.empty())
    worker_.hooks_.on_problem(*responder_, "rejected a stream", std::exchange(responder_->rejection, {}));
  if (!out.empty() && !write(out)) return;
  if (out.size() >= kWriteBytes) return await_room();
  if (!session_->is_finished()) return await_input();
  // TLS's close_notify needs room too. Without it, a body that ends with the connection looks truncated.
  stream_.tls() != nullptr && !out.empty() ? await_room() : finish();
}

// Returns false if the socket did not take everything.
bool Connection::write(std::string_view bytes) {
  boost::system::error_code error;
  bytes.remove_prefix(stream_.write_some(boost::asio::buffer(bytes), error));
  if (error && !must_retry(error)) {
    close();
    return false;
  }
  if (bytes.empty()) return true;
  unsent_ = bytes;
  await_room();
  return false;
}

void Connection::await_room() {
  awaits_room_ = true;
  worker_.read_clock();
  awaits_room_since_ = worker_.state().now;
  stream_.wait_writable([self = shared_from_this()](const boost::system::error_code&) {
    self->awaits_room_ = false;
    if (!self->closed_) self->flush_soon();
  });
  await_input();
}

// The kernel reports room only after many kilobytes, which can take long on a slow link.
int64_t Connection::stalled_ms() {
  int bytes = 0;
  ::ioctl(stream_.socket().native_handle(), SIOCOUTQ, &bytes);
  if (bytes < std::exchange(kernel_bytes_, bytes)) awaits_room_since_ = worker_.state().now;
  return worker_.state().now.ms() - awaits_room_since_.ms();
}

void Connection::tick() {
  const Instant now = worker_.state().now;
  const Limits& limits = responder_->limits;
  if (!session_) return now >= first_bytes_due_ ? close() : void();
  if (session_->tick()) flush_soon();
  if (awaits_room_ && limits.idle_timeout_ms > 0) {
    const int64_t ms = stalled_ms();
    if (ms >= limits.idle_timeout_ms) return close();
    if (ms >= kContestedStallMs && responder_->delays_others()) return close(std::string(kStalledReader));
  }
  // A connection that is not being read would not notice that its client has gone.
  if (!reading_ && !limits.serves_half_closed && stream_.is_hung_up()) close();
}

void Connection::drain() {
  if (!session_) return close();
  session_->drain();
  flush_soon();
}

// Closing with unread input would reset the connection, and the client could lose the last response.
void Connection::finish() {
  if (session_->is_cut_off()) return close();
  boost::system::error_code ignored;
  stream_.socket().cancel(ignored);
  net::Farewell::to(std::move(stream_));
  close(session_->failure());
}

void Connection::close(const std::string& reason) {
  if (std::exchange(closed_, true)) return;
  const auto self = shared_from_this();
  if (!reason.empty()) worker_.hooks_.on_problem(*responder_, "closed the connection", reason);
  session_.reset();
  stream_.close();
  worker_.closed(std::exchange(responder_, nullptr)->id);
}

}  // namespace paddock::http
