// TestProxy forwards the connections of a loopback port to a server, and can simulate a network partition.
//
// Thread rule: any thread. It runs one thread of its own.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>

#include "client/coroutine.h"

namespace paddock::facade {

// Binds a free port, with close-on-exec, and does not listen yet. Throws boost::system::system_error.
boost::asio::ip::tcp::acceptor bind_loopback_port(boost::asio::io_context& io);

class TestProxy {
 public:
  // Throws boost::system::system_error if it gets no port.
  explicit TestProxy(uint16_t server_port);
  ~TestProxy();
  TestProxy(const TestProxy&) = delete;
  TestProxy& operator=(const TestProxy&) = delete;

  uint16_t port() const { return port_; }
  // While it is cut off, nothing passes: no bytes, no new connection and no end of a connection.
  void set_cut_off(bool is_cut_off);
  // Runs `function` on the proxy's thread and waits for it.
  void execute(const std::function<void()>& function);

 private:
  using Socket = std::shared_ptr<boost::asio::ip::tcp::socket>;
  client::Async<void> accept_all();
  client::Async<void> serve(Socket caller);
  client::Async<void> forward(Socket from, Socket to);
  client::Async<void> until_passable();

  boost::asio::io_context io_;
  const boost::asio::ip::tcp::endpoint server_;
  boost::asio::ip::tcp::acceptor acceptor_;
  const uint16_t port_;
  boost::asio::steady_timer reconnected_;  // never expires; cancelling it wakes the connections
  bool is_cut_off_ = false;
  std::thread thread_;
};

}  // namespace paddock::facade
