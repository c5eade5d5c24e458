// StreamTransport: a Transport over one of Asio's streams: TCP to a server by its name, which is resolved
// anew each time, and whose addresses are raced; then what the stream needs before it carries bytes.
//
// Stream: a socket, or a layer above one; next_layer() or lowest_layer() is its socket.
#pragma once

#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "client/connection/address_order.h"
#include "client/connection/tcp_transport.h"
#include "client/transport.h"
#include "protocol/base/peer_silence.h"
#include "protocol/errands/name_look_ups.h"
#include "protocol/errands/resolver.h"

namespace paddock::client {

// Opens a socket or an acceptor with close-on-exec, which Asio's open() does not set.
template <class Socket>
boost::system::error_code open_socket(Socket& socket, const boost::asio::ip::tcp& protocol) {
  const int descriptor = ::socket(protocol.family(), protocol.type() | SOCK_CLOEXEC, protocol.protocol());
  if (descriptor < 0) return {errno, boost::system::system_category()};
  boost::system::error_code err;
  socket.assign(protocol, descriptor, err);
  if (err) ::close(descriptor);
  return err;
}

namespace detail {
// Connects to the first of `endpoints` that accepts. The result cancels the attempt.
std::function<void()> connect_to_any(
    const boost::asio::any_io_executor& executor, const std::vector<boost::asio::ip::tcp::endpoint>& endpoints,
    std::function<void(const boost::system::error_code&, boost::asio::ip::tcp::socket)> done);
}  // namespace detail

template <class Stream>
class StreamTransport : public Transport, public std::enable_shared_from_this<StreamTransport<Stream>> {
 public:
  explicit StreamTransport(boost::asio::any_io_executor executor)
      : executor_(std::move(executor)),
        resolver_(executor_),
        patience_(executor_),
        order_(std::random_device{}()) {}

  void open(const HostPort& server, Listener listener) override {
    listener_ = std::make_shared<const Listener>(std::move(listener));
    silence_.emplace(unreachable_ms_);
    stream_ = make_stream(executor_, server);
    Error not_numeric;
    const auto address = boost::asio::ip::make_address(server.host, not_numeric);
    if (!not_numeric) return connect({Tcp::endpoint(address, server.port)});
    resolver_.resolve(server.host, server.port,
                      step([this](Error err, const std::vector<Tcp::endpoint>& found) {
                        patience_.cancel();
                        if (err) return fail("cannot resolve the name: " + err.message());
                        if (resolver_.is_stale()) limit_connect();
                        connect(found);
                      }));
    patience_.expires_after(kNamePatience);
    patience_.async_wait(step([this](Error stopped) {
      // It may be answered while this was on its way.
      if (!stopped && resolver_.is_busy()) fail(std::string(kNameLookupPending));
    }));
  }

  void send(std::string bytes) override {
    // With its handler: a stream that was closed may be writing still.
    const auto writing = std::make_shared<const std::string>(std::move(bytes));
    boost::asio::async_write(*stream_, boost::asio::buffer(*writing),
                             step([this, writing](Error err, size_t) {
                               if (err) return fail(reason_of(err));
                               const auto listener = listener_;
                               listener->sent();
                             }));
  }

  void close() override {
    ++number_;
    listener_ = nullptr;
    if (stream_) close_socket();
    if (cancel_connect_) cancel_connect_();
    resolver_.cancel();
    patience_.cancel();
  }

  bool is_gone(Now now) override {
    if (!stream_) return false;
    tcp_info info{};
    socklen_t size = sizeof info;
    if (getsockopt(stream_->lowest_layer().native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
      return false;
    const uint32_t heard_ms = std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv);
    const int64_t silent_ms =
        silence_->look({info.tcpi_unacked > 0, heard_ms, info.tcpi_rtt / 1000}, now.monotonic);
    return silent_ms >= unreachable_ms_ ||
           (info.tcpi_probes >= 2 && heard_ms >= std::max(kTwoProbesMs, unreachable_ms_));
  }

  void set_unreachable_ms(int64_t limit_ms) override { unreachable_ms_ = limit_ms; }
  void remember_server(const HostPort& server) override { errands::remember_addresses(server.host); }

 protected:
  using Tcp = boost::asio::ip::tcp;
  using Error = boost::system::error_code;
  using Ready = std::function<void(Error)>;
  // Then the next server has its turn. The look-up goes on, and its answer is there the next time.
  static constexpr auto kNamePatience = std::chrono::milliseconds(500);

  virtual std::shared_ptr<Stream> make_stream(const boost::asio::any_io_executor& executor,
                                              const HostPort& server) = 0;
  // Its socket is connected: calls `ready`, at once or later, when bytes can be carried or never will be.
  virtual void prepare(Stream& stream, Ready ready) = 0;
  virtual std::string reason_of(Error err) const = 0;

 private:
  // While nothing is said the kernels ask each other once a second; one question may get lost.
  static constexpr int64_t kTwoProbesMs = 2100;
  // The most that Linux allows: the client decides when to leave, not the kernel.
  static constexpr int kMaxProbes = 127;

  // The kernels alone hear of it.
  void ask_when_idle() {
    using boost::asio::detail::socket_option::integer;
    Error ignored;
    auto& socket = stream_->lowest_layer();
    socket.set_option(boost::asio::socket_base::keep_alive(true), ignored);
    socket.set_option(integer<IPPROTO_TCP, TCP_KEEPIDLE>(1), ignored);
    socket.set_option(integer<IPPROTO_TCP, TCP_KEEPINTVL>(1), ignored);
    socket.set_option(integer<IPPROTO_TCP, TCP_KEEPCNT>(kMaxProbes), ignored);
  }

  // A handler that is void once the connection is closed; until it is called, the stream is kept. Without its
  // return type, Asio's deprecated overloads would instantiate the body with other arguments.
  template <class Handler>
  auto step(Handler handler) {
    return [self = this->shared_from_this(), stream = stream_, number = number_,
            handler = std::move(handler)](auto&&... results) -> void {
      if (number == self->number_) handler(std::forward<decltype(results)>(results)...);
    };
  }

  // The name may be gone with its host, whose last address then drops all packets.
  void limit_connect() {
    patience_.expires_after(std::chrono::milliseconds(2 * unreachable_ms_));
    patience_.async_wait(step([this](Error stopped) {
      if (stopped) return;
      Error unconnected;
      stream_->lowest_layer().remote_endpoint(unconnected);
      if (unconnected) fail("cannot resolve the name, and its last address does not respond");
    }));
  }

  void connect(std::vector<Tcp::endpoint> endpoints) {
    order_.arrange(endpoints);
    order_.tried(endpoints.front());
    process_ = ::getpid();
    if (endpoints.size() > 1) return race(endpoints);
    const auto done = step([this](Error err) { connected(err); });
    if (const Error err = open_socket(stream_->lowest_layer(), endpoints.front().protocol()))
      return boost::asio::post(executor_, [done, err] { done(err); });
    stream_->lowest_layer().async_connect(endpoints.front(), done);
  }

  void race(const std::vector<Tcp::endpoint>& endpoints) {
    const auto done = step([this](Error err, Tcp::socket socket) {
      if (!err) order_.tried(socket.remote_endpoint(err));
      stream_->lowest_layer() = std::move(socket);
      connected(err);
    });
    cancel_connect_ = detail::connect_to_any(executor_, endpoints, done);
  }

  void connected(Error err) {
    if (err) return fail(err.message());
    Error ignored;
    stream_->lowest_layer().set_option(Tcp::no_delay(true), ignored);
    ask_when_idle();
    prepare(*stream_, step([this](Error refused) { opened(refused); }));
  }

  void close_socket() {
    auto& socket = stream_->lowest_layer();
    // Asio removes an assigned socket from the epoll set, which a forked child shares with its parent. The
    // child therefore lets it close another file.
    if (socket.is_open() && process_ != ::getpid()) {
      const int other = ::open("/", O_PATH | O_CLOEXEC);
      ::dup3(other, socket.native_handle(), O_CLOEXEC);
      ::close(other);
    }
    Error ignored;
    socket.close(ignored);
  }

  void opened(Error err) {
    if (err) return fail(reason_of(err));
    read();
    const auto listener = listener_;
    listener->opened();
  }

  void read() {
    stream_->async_read_some(boost::asio::buffer(input_),
                             step([this, number = number_](Error err, size_t size) {
                               if (err) return fail(reason_of(err));
                               const auto listener = listener_;  // it may close us
                               listener->received(std::string_view(input_.data(), size));
                               if (number == number_) read();
                             }));
  }

  void fail(const std::string& reason) {
    const auto listener = listener_;
    listener->failed(reason);
  }

  const boost::asio::any_io_executor executor_;
  // One connection. Completions carry its number and are void once it is closed.
  uint64_t number_ = 0;
  std::shared_ptr<const Listener> listener_;
  errands::Resolver resolver_;
  boost::asio::steady_timer patience_;
  AddressOrder order_;
  std::function<void()> cancel_connect_;
  std::shared_ptr<Stream> stream_;
  pid_t process_ = 0;  // that opened the socket
  int64_t unreachable_ms_ = 500;
  std::optional<PeerSilence> silence_;
  std::array<char, 64 << 10> input_;
};

}  // namespace paddock::client
