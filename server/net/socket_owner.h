// Finds out which user of this machine holds the other end of a TCP connection.
//
// Threads: any. A call asks the kernel (NETLINK_SOCK_DIAG), which answers at once.
#pragma once

#include <sys/types.h>

#include <boost/asio/ip/tcp.hpp>
#include <optional>

namespace paddock::net {

struct SocketEnds {
  boost::asio::ip::tcp::endpoint local;
  boost::asio::ip::tcp::endpoint remote;
};

// Returns nothing if the other end is on another machine or has been closed, or if the kernel does not tell.
std::optional<uid_t> peer_user(const SocketEnds& ends);

// Whether that user is root or the user of this process. Both can read the server's files.
bool is_peer_privileged(const SocketEnds& ends);

}  // namespace paddock::net
