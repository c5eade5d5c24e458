#include "client/program/bench/dial.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <boost/asio/io_context.hpp>
#include <chrono>

#include "protocol/errands/address_race.h"
#include "protocol/errands/resolver.h"

namespace paddock::client::bench {
namespace {

void set_socket_options(int fd, int timeout_ms) {
  const int on = 1;
  const timeval limit{timeout_ms / 1000, (timeout_ms % 1000) * 1000};
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

}  // namespace

Result<int> dial(const HostPort& server, int timeout_ms) {
  boost::system::error_code error;
  const auto addresses =
      errands::resolve_within(std::chrono::milliseconds(timeout_ms), server.host, server.port, error);
  if (error) return make_fault("cannot resolve {}: {}", server.host, error.message());
  boost::asio::io_context io(1);
  int fd = -1;
  error = boost::asio::error::timed_out;
  errands::race_addresses(io.get_executor(), addresses, [&](const auto& failed, auto socket) {
    error = failed;
    if (!error) socket.native_non_blocking(false, error);
    if (!error) fd = socket.release(error);
  });
  io.run_for(std::chrono::milliseconds(timeout_ms));
  if (error) return make_fault("cannot connect to {}: {}", to_string(server), error.message());
  set_socket_options(fd, timeout_ms);
  return fd;
}

}  // namespace paddock::client::bench
