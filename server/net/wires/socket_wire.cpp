#include "server/net/wires/socket_wire.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/error.hpp>
#include <utility>

#include "server/net/farewell.h"

#include "server/net/receive_buffer.h"

namespace paddock::net {
namespace {

constexpr uint32_t kEndEvents = EPOLLRDHUP | EPOLLHUP | EPOLLERR;

}  // namespace

bool SocketWire::attach(DetachedStream stream) {
  if (!poller_.add(stream.descriptor(), *this)) return false;
  stream_ = std::move(stream);
  // The kernel knows nothing of what OpenSSL has buffered.
  may_have_input_ = stream_.tls() != nullptr;
  hung_up_ = false;
  called_again_ = false;
  awaits_write_turn_ = false;
  return true;
}

DetachedStream SocketWire::detach() {
  poller_.remove(stream_.descriptor());
  wants_input_ = false;
  may_have_input_ = false;
  return std::move(stream_);
}

void SocketWire::on_ready(uint32_t events) {
  if (events == 0) called_again_ = false;
  if ((events & kEndEvents) != 0) hung_up_ = true;
  if ((events & (EPOLLIN | kEndEvents)) != 0) may_have_input_ = true;
  // TLS may have to write before it can read, and the other way round.
  const TlsSession* const tls = stream_.tls();
  if (tls != nullptr && tls->read_awaits() == TlsSession::Awaits::output) may_have_input_ = true;
  if ((events & (EPOLLOUT | kEndEvents)) != 0 || tls != nullptr) retry_output();
  if (may_have_input_ && std::exchange(wants_input_, false)) listener_.on_readable();
}

size_t SocketWire::read_some(std::span<char> space, Error& error) {
  if (!may_have_input_) {
    error = boost::asio::error::would_block;
    return 0;
  }
  const size_t count = stream_.read_some(space, error);
  if (error) {
    may_have_input_ = error != boost::asio::error::would_block;
  } else if (!hung_up_) {
    const TlsSession* const tls = stream_.tls();
    may_have_input_ =
        tls != nullptr ? tls->read_awaits() == TlsSession::Awaits::nothing : count == space.size();
  }
  return count;
}

void SocketWire::want_input() {
  if (!stream_.is_open()) return;
  wants_input_ = true;
  if (may_have_input_ && !std::exchange(called_again_, true)) poller_.call_again(stream_.descriptor());
}

void SocketWire::cap_input() {
  if (stream_.is_open()) cap_receive_buffer(stream_.descriptor());
}

bool SocketWire::has_input() {
  if (!stream_.is_open() || !stream_.has_input()) return false;
  may_have_input_ = true;
  if (wants_input_) want_input();
  return true;
}

bool SocketWire::write_now(std::string_view& bytes) {
  Error error;
  bytes.remove_prefix(stream_.write_some(bytes, error));
  return !error || error == boost::asio::error::would_block;
}

bool SocketWire::write(std::string_view bytes) {
  if (!is_blocked() && !write_now(bytes)) return false;
  if (!bytes.empty()) output_.append(bytes);
  return true;
}

bool SocketWire::send(std::string&& bytes, int32_t) {
  std::string_view rest = bytes;
  if (!is_blocked() && !write_now(rest)) return false;
  if (rest.empty()) return true;
  const size_t written = bytes.size() - rest.size();
  output_.append(std::move(bytes), {}, written);
  return true;
}

bool SocketWire::send(std::string&& bytes, SharedParts&& shared, int32_t) {
  const bool was_blocked = is_blocked();
  output_.append(std::move(bytes), std::move(shared));
  return was_blocked || !is_blocked() || write_queued();
}

bool SocketWire::write_queued() {
  std::array<std::string_view, DetachedStream::kMaxBuffers> views;
  const std::span head = std::span(views).first(output_.head(views, kBytesPerWrite));
  size_t offered = 0;
  for (const std::string_view view : head) offered += view.size();
  Error error;
  const size_t count = stream_.write_some(head, error);
  output_.consume(count);
  // The socket still has room, so the kernel will not report any.
  if (count == offered) retry_output();
  return !error || error == boost::asio::error::would_block;
}

void SocketWire::retry_output() {
  if (is_blocked() && !std::exchange(awaits_write_turn_, true))
    poller_.request_write_turn(stream_.descriptor());
}

void SocketWire::on_write_turn() {
  if (!std::exchange(awaits_write_turn_, false)) return;
  const size_t before = unsent();
  if (!write_queued()) return listener_.on_lost();
  if (unsent() < before) listener_.on_written();
}

Wire::Parting SocketWire::part(bool whatever_comes) {
  if (!stream_.is_open() || is_blocked() || (!whatever_comes && has_input())) return Parting::refused;
  Farewell::to(Stream(poller_.io(), detach()));
  return Parting::done;
}

void SocketWire::close(Ending ending) {
  if (!stream_.is_open()) return;
  poller_.forget(stream_.descriptor());
  wants_input_ = false;
  may_have_input_ = false;
  output_.clear();
  if (ending == Ending::gently) stream_.close_gently();
  if (ending == Ending::reset) {
    const linger discard{1, 0};
    ::setsockopt(stream_.descriptor(), SOL_SOCKET, SO_LINGER, &discard, sizeof discard);
  }
  stream_.close();
}

}  // namespace paddock::net
