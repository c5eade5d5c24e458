#include "client/facade/test_proxy.h"

#include <algorithm>
#include <array>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/write.hpp>
#include <future>

#include "client/connection/stream_transport.h"
#include "protocol/client/records.h"
#include "protocol/errands/stray_thread.h"
#include "protocol/jute/codec.h"

namespace paddock::facade {

namespace asio = boost::asio;
using asio::ip::tcp;

tcp::acceptor bind_loopback_port(asio::io_context& io) {
  tcp::acceptor acceptor(io);
  if (const auto err = client::open_socket(acceptor, tcp::v4()))
    throw boost::system::system_error(err, "socket");
  acceptor.set_option(asio::socket_base::reuse_address(true));
  acceptor.bind({asio::ip::address_v4::loopback(), 0});
  return acceptor;
}

TestProxy::TestProxy(uint16_t server_port)
    : server_(asio::ip::address_v4::loopback(), server_port),
      acceptor_(bind_loopback_port(io_)),
      port_(acceptor_.local_endpoint().port()),
      reconnected_(io_, asio::steady_timer::time_point::max()) {
  acceptor_.listen();
  acceptor_.non_blocking(true);
  asio::co_spawn(io_, accept_all(), asio::detached);
  thread_ = errands::start_thread([this] { io_.run(); });
}

TestProxy::~TestProxy() {
  io_.stop();
  thread_.join();
}

void TestProxy::set_cut_off(bool is_cut_off) {
  execute([&] {
    is_cut_off_ = is_cut_off;
    reconnected_.cancel();
  });
}

std::vector<TestProxy::SeenSession> TestProxy::take_sessions() {
  std::vector<SeenSession> taken;
  execute([&] {
    for (const auto& [id, grant] : sessions_)
      taken.push_back({{SessionId{id}, grant.password, Zxid()}, !grant.connection.expired()});
    sessions_.clear();
  });
  return taken;
}

size_t TestProxy::session_count() {
  size_t count = 0;
  execute([&] { count = session_count_; });
  return count;
}

void TestProxy::execute(const std::function<void()>& function) {
  const auto task = std::make_shared<std::packaged_task<void()>>(function);
  std::future<void> done = task->get_future();
  asio::post(io_, [task] { (*task)(); });
  done.get();
}

client::Async<void> TestProxy::accept_all() {
  for (;;) {
    boost::system::error_code err;
    const auto caller = std::make_shared<tcp::socket>(io_);
    // Asio's accept does not set close-on-exec.
    const int descriptor = ::accept4(acceptor_.native_handle(), nullptr, nullptr, SOCK_CLOEXEC);
    if (descriptor >= 0) {
      caller->assign(tcp::v4(), descriptor, err);
      asio::co_spawn(io_, serve(caller), asio::detached);
    } else if (errno == EAGAIN) {
      co_await acceptor_.async_wait(tcp::acceptor::wait_read, asio::redirect_error(asio::use_awaitable, err));
    } else {
      co_await client::pause_ms(io_.get_executor(), 10, std::stop_token());  // out of descriptors
    }
  }
}

client::Async<void> TestProxy::serve(Socket caller) {
  co_await until_passable();
  boost::system::error_code err;
  const auto server = std::make_shared<tcp::socket>(io_);
  if (client::open_socket(*server, tcp::v4())) co_return;
  co_await server->async_connect(server_, asio::redirect_error(asio::use_awaitable, err));
  if (err) co_return;
  for (const Socket& socket : {caller, server}) socket->set_option(tcp::no_delay(true), err);
  asio::co_spawn(io_, forward(caller, server, false), asio::detached);
  asio::co_spawn(io_, forward(server, caller, true), asio::detached);
}

client::Async<void> TestProxy::forward(Socket from, Socket to, bool is_from_server) {
  constexpr size_t kHandshakeBytes = 40;  // the length, and a ConnectResponse without its optional field
  std::string handshake;
  std::array<char, 16384> bytes{};
  boost::system::error_code err;
  while (!err) {
    const size_t size =
        co_await from->async_read_some(asio::buffer(bytes), asio::redirect_error(asio::use_awaitable, err));
    co_await until_passable();
    if (err) break;
    if (is_from_server && handshake.size() < kHandshakeBytes) {
      handshake.append(bytes.data(), std::min(size, kHandshakeBytes - handshake.size()));
      if (handshake.size() == kHandshakeBytes) record_session(handshake, to);
    }
    co_await asio::async_write(*to, asio::buffer(bytes, size),
                               asio::redirect_error(asio::use_awaitable, err));
  }
  to->shutdown(tcp::socket::shutdown_send, err);
}

void TestProxy::record_session(std::string_view response, const Socket& caller) {
  // The response to a four-letter word does not decode, and that to an expired session has no timeout.
  const auto granted = jute::decoded<client::ConnectResponse>(response.substr(sizeof(int32_t)));
  if (!granted || granted->protocol_version != 0 || granted->timeout_ms <= 0) return;
  const Grant grant{granted->password.str(), caller};
  if (sessions_.insert_or_assign(granted->session_id, grant).second) ++session_count_;
}

client::Async<void> TestProxy::until_passable() {
  boost::system::error_code cancelled;
  while (is_cut_off_) co_await reconnected_.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
}

}  // namespace paddock::facade
