// PortReservation: binds TCP ports without listening on them. A server reserves its ports before it changes
// anything on disk, so that a port conflict is reported while the start can still be abandoned. Clients get
// "connection refused" until the server is ready, exactly as without a reservation.
//
// Owner: the start-up code. One thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::net {

// Whether a fault of reserve() or Listener::open() says that this machine does not have the address.
bool is_foreign_address(const Fault& fault);
// Carries the error number, which a caller must keep if it rewords the fault.
Fault listen_fault(const boost::asio::ip::tcp::endpoint& endpoint, const boost::system::error_code& error);

class PortReservation {
 public:
  explicit PortReservation(boost::asio::io_context& io) : io_(io) {}

  // Fails where Listener::open() would, with the same message, and then reserves nothing more.
  Status reserve(const boost::asio::ip::tcp::endpoint& endpoint);
  // Call this immediately before the listeners open.
  void release() { sockets_.clear(); }

 private:
  Status bind(const boost::asio::ip::tcp::endpoint& endpoint);

  boost::asio::io_context& io_;
  std::vector<boost::asio::ip::tcp::acceptor> sockets_;
};

}  // namespace paddock::net
