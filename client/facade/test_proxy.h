// TestProxy forwards the connections of a loopback port to a server, and can simulate a network partition.
// It reads the server's handshake responses, so it knows the sessions of any client library.
//
// Thread rule: any thread. It runs one thread of its own.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <thread>
#include <vector>

#include "client/coroutine.h"
#include "client/session/session.h"

namespace paddock::facade {

// Binds a free port, with close-on-exec, and does not listen yet. Throws boost::system::system_error.
boost::asio::ip::tcp::acceptor bind_loopback_port(boost::asio::io_context& io);

class TestProxy {
 public:
  struct SeenSession {
    client::SessionHandle handle;
    bool is_connected = false;
  };

  // Throws boost::system::system_error if it gets no port.
  explicit TestProxy(uint16_t server_port);
  ~TestProxy();
  TestProxy(const TestProxy&) = delete;
  TestProxy& operator=(const TestProxy&) = delete;

  uint16_t port() const { return port_; }
  // While it is cut off, nothing passes: no bytes, no new connection and no end of a connection.
  void set_cut_off(bool is_cut_off);
  // The sessions that were granted since the previous call. Some of them may have ended.
  std::vector<SeenSession> take_sessions();
  // How many different sessions have ever been granted.
  size_t session_count();
  // Runs `function` on the proxy's thread and waits for it.
  void execute(const std::function<void()>& function);

 private:
  using Socket = std::shared_ptr<boost::asio::ip::tcp::socket>;
  struct Grant {
    std::string password;
    Socket::weak_type connection;
  };

  client::Async<void> accept_all();
  client::Async<void> serve(Socket caller);
  client::Async<void> forward(Socket from, Socket to, bool is_from_server);
  void record_session(std::string_view response, const Socket& caller);
  client::Async<void> until_passable();

  boost::asio::io_context io_;
  const boost::asio::ip::tcp::endpoint server_;
  boost::asio::ip::tcp::acceptor acceptor_;
  const uint16_t port_;
  boost::asio::steady_timer reconnected_;  // never expires; cancelling it wakes the connections
  bool is_cut_off_ = false;
  std::map<int64_t, Grant> sessions_;  // by session ID
  size_t session_count_ = 0;
  std::thread thread_;
};

}  // namespace paddock::facade
