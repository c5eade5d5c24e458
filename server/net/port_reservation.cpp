#include "server/net/port_reservation.h"

#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>

#include "server/net/peer_text.h"

namespace paddock::net {

bool is_foreign_address(const Fault& fault) {
  return fault.error_number == EADDRNOTAVAIL;
}

Fault listen_fault(const boost::asio::ip::tcp::endpoint& endpoint, const boost::system::error_code& error) {
  return {fmt::format("cannot listen on {}: {}", endpoint_text(endpoint).substr(1), error.message()),
          FaultKind::system, error.value()};
}

Status PortReservation::reserve(const boost::asio::ip::tcp::endpoint& endpoint) {
  using boost::asio::ip::tcp;
  if (!endpoint.address().is_unspecified()) return bind(endpoint);
  return bind({tcp::v6(), endpoint.port()}) ? ok_status() : bind({tcp::v4(), endpoint.port()});
}

Status PortReservation::bind(const boost::asio::ip::tcp::endpoint& endpoint) {
  using Acceptor = boost::asio::ip::tcp::acceptor;
  Acceptor socket(io_);
  boost::system::error_code error;
  socket.open(endpoint.protocol(), error);
  if (!error && endpoint.address().is_v6()) socket.set_option(boost::asio::ip::v6_only(false), error);
  if (!error) socket.bind(endpoint, error);
  // Connections in TIME_WAIT block a bind without SO_REUSEADDR. The option must be off afterwards, or Linux
  // lets another process listen on the port.
  if (error == boost::asio::error::address_in_use) {
    socket.set_option(Acceptor::reuse_address(true), error);
    if (!error) socket.bind(endpoint, error);
    if (!error) socket.set_option(Acceptor::reuse_address(false), error);
  }
  if (error) return listen_fault(endpoint, error);
  sockets_.push_back(std::move(socket));
  return ok_status();
}

}  // namespace paddock::net
