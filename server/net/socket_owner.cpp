#include "server/net/socket_owner.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

#include "server/net/peer_text.h"

namespace paddock::net {
namespace {

struct DiagRequest {
  nlmsghdr header;
  inet_diag_req_v2 body;
};

// Attributes follow, which the kernel cuts off.
struct DiagResponse {
  nlmsghdr header;
  inet_diag_msg body;
};

void write_diag_address(const boost::asio::ip::address& address, void* to) {
  if (address.is_v4()) {
    const auto bytes = address.to_v4().to_bytes();
    std::memcpy(to, bytes.data(), bytes.size());
  } else {
    const auto bytes = address.to_v6().to_bytes();
    std::memcpy(to, bytes.data(), bytes.size());
  }
}

// The peer's socket has the two ends the other way around.
DiagRequest diag_request_for_peer(const SocketEnds& ends) {
  const boost::asio::ip::address remote = unmapped(ends.remote.address());
  DiagRequest request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = remote.is_v4() ? AF_INET : AF_INET6;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = ~0U;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = htons(ends.remote.port());
  id.idiag_dport = htons(ends.local.port());
  write_diag_address(remote, id.idiag_src);
  write_diag_address(unmapped(ends.local.address()), id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  return request;
}

}  // namespace

std::optional<uid_t> peer_user(const SocketEnds& ends) {
  const int kernel = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
  if (kernel < 0) return std::nullopt;
  const DiagRequest request = diag_request_for_peer(ends);
  DiagResponse response{};
  const bool is_answered =
      ::send(kernel, &request, sizeof request, 0) == static_cast<ssize_t>(sizeof request) &&
      ::recv(kernel, &response, sizeof response, 0) == static_cast<ssize_t>(sizeof response) &&
      response.header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
  ::close(kernel);
  // A closed socket has no inode, and reports uid 0. Without a match, the kernel returns any listener on the
  // peer's port, which has no destination.
  const inet_diag_msg& found = response.body;
  if (!is_answered || found.idiag_inode == 0 || found.id.idiag_dport != request.body.id.idiag_dport)
    return std::nullopt;
  return found.idiag_uid;
}

bool is_peer_privileged(const SocketEnds& ends) {
  const std::optional<uid_t> user = peer_user(ends);
  return user && (*user == 0 || *user == ::geteuid());
}

}  // namespace paddock::net
