#include "server/grpc/connection.h"

#include <netinet/tcp.h>

#include <utility>

#include "server/grpc/worker.h"
#include "server/net/farewell.h"

namespace paddock::grpc {
namespace {

// One connection writes this much before the others have their turn.
constexpr size_t kWriteBytes = 128 << 10;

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

Connection::Connection(Worker& worker, net::Stream stream, uint64_t id, etcd::Caller caller)
    : worker_(worker),
      stream_(std::move(stream)),
      state_{worker.state(), id, std::make_shared<const etcd::Caller>(std::move(caller))},
      first_bytes_due_(state_.thread.now.plus_ms(state_.thread.limits.head_timeout_ms)) {
  tune_socket(stream_.socket());
}

void Connection::await_input() {
  if (closed_ || reading_ || (session_ && !session_->wants_input())) return;
  reading_ = true;
  stream_.wait_readable([self = shared_from_this()](const boost::system::error_code&) { self->read(); });
}

void Connection::read() {
  if (closed_) return;
  reading_ = true;
  if (worker_.postpones_read(shared_from_this())) return;
  reading_ = false;
  const boost::asio::mutable_buffer space = worker_.read_buffer();
  boost::system::error_code error;
  const size_t count = stream_.read_some(space, error);
  if (error && !must_retry(error)) return close();
  if (count > 0) receive({static_cast<const char*>(space.data()), count});
  await_input();
}

void Connection::receive(std::string_view bytes) {
  if (session_) {
    session_->receive(bytes);
    if (session_->has_urgent_output()) flush_soon();
    if (!state_.thread.events.empty()) worker_.schedule_round_end();
    return;
  }
  flush_soon();
  first_bytes_ += bytes;
  const char first = first_bytes_.front();
  if (first == net::kFirstByteOfTls) return close("the client uses TLS, but paddock.etcd.tls is not set");
  if (first < 'A' || first > 'Z')
    return close("the client uses neither gRPC nor HTTP; ZooKeeper clients must use the client port");
  constexpr std::string_view kHttp2 = "PRI ";
  if (first_bytes_.size() < kHttp2.size()) return;
  session_ = first_bytes_.starts_with(kHttp2) ? make_http2_session(state_) : make_http1_session(state_);
  session_->receive(std::exchange(first_bytes_, {}));
}

void Connection::deliver(etcd::CallOutput&& output) {
  if (!session_) return;
  session_->deliver(std::move(output));
  flush_soon();
}

void Connection::flush_soon() {
  if (!std::exchange(flush_pending_, true)) worker_.flush_soon(shared_from_this());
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
  std::string& out = worker_.write_buffer();
  session_->produce(out, kWriteBytes);
  if (!state_.rejection.empty())
    worker_.remark_rejection(*state_.caller, std::exchange(state_.rejection, {}));
  if (!out.empty() && !write(out)) return;
  if (out.size() >= kWriteBytes) return await_room();
  if (session_->is_finished()) return finish();
  await_input();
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
  stream_.wait_writable([self = shared_from_this()](const boost::system::error_code&) {
    self->awaits_room_ = false;
    if (!self->closed_) self->flush_soon();
  });
  await_input();
}

void Connection::tick() {
  if (session_) {
    if (session_->tick()) flush_soon();
    // A connection that is not being read would not notice that its client has gone.
    if (!reading_ && stream_.is_hung_up()) close();
  } else if (state_.thread.now >= first_bytes_due_) {
    close();
  }
}

void Connection::drain() {
  if (!session_) return close();
  session_->drain();
  flush_soon();
}

// Closing with unread input would reset the connection, and the client could lose the last response.
void Connection::finish() {
  boost::system::error_code ignored;
  stream_.socket().cancel(ignored);
  net::Farewell::to(std::move(stream_));
  close(session_->failure());
}

void Connection::close(const std::string& reason) {
  if (std::exchange(closed_, true)) return;
  const auto self = shared_from_this();
  if (!reason.empty()) worker_.remark(*state_.caller, reason);
  session_.reset();
  stream_.close();
  worker_.closed(state_.id);
}

}  // namespace paddock::grpc
