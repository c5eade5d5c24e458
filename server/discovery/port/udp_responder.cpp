#include "server/discovery/port/udp_responder.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>
#include <cstring>

#include "protocol/base/host_port.h"

namespace paddock::discovery {
namespace {

using boost::asio::ip::udp;

// Then updates of the zone and TCP connections have their turn.
constexpr int kDatagramsPerTurn = 64;
constexpr int kReceiveBufferBytes = 1 << 20;

// Turns the destination of a request into the source of its response. Routing chooses the interface.
void clear_interface(msghdr& message) {
  cmsghdr* const control = CMSG_FIRSTHDR(&message);
  if (control == nullptr) return;
  if (control->cmsg_level == IPPROTO_IP) {
    std::memset(CMSG_DATA(control) + offsetof(in_pktinfo, ipi_ifindex), 0, sizeof(in_pktinfo::ipi_ifindex));
    return;
  }
  in6_pktinfo info{};
  std::memcpy(&info, CMSG_DATA(control), sizeof info);
  if (!IN6_IS_ADDR_LINKLOCAL(&info.ipi6_addr)) info.ipi6_ifindex = 0;
  std::memcpy(CMSG_DATA(control), &info, sizeof info);
}

}  // namespace

Status UdpResponder::open(const udp::endpoint& endpoint) {
  const bool is_wildcard = endpoint.address().is_unspecified();
  boost::system::error_code error = bind(is_wildcard ? udp::endpoint(udp::v6(), endpoint.port()) : endpoint);
  if (error && is_wildcard && error != boost::asio::error::address_in_use)
    error = bind({udp::v4(), endpoint.port()});
  if (error) {
    return Fault{
        fmt::format("cannot listen on {} (UDP): {}",
                    join_host_port(endpoint.address().to_string(), endpoint.port()), error.message()),
        FaultKind::system, error.value()};
  }
  wait();
  return ok_status();
}

boost::system::error_code UdpResponder::bind(const udp::endpoint& endpoint) {
  boost::system::error_code error;
  socket_.close(error);
  socket_.open(endpoint.protocol(), error);
  if (error) return error;
  const bool is_v6 = endpoint.address().is_v6();
  boost::system::error_code ignored;
  if (is_v6) socket_.set_option(boost::asio::ip::v6_only(false), ignored);
  socket_.set_option(udp::socket::receive_buffer_size(kReceiveBufferBytes), ignored);
  if (endpoint.address().is_unspecified()) {
    const int on = 1;
    ::setsockopt(socket_.native_handle(), is_v6 ? IPPROTO_IPV6 : IPPROTO_IP,
                 is_v6 ? IPV6_RECVPKTINFO : IP_PKTINFO, &on, sizeof on);
  }
  socket_.bind(endpoint, error);
  return error;
}

void UdpResponder::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
}

void UdpResponder::wait() {
  socket_.async_wait(udp::socket::wait_read, [this](const boost::system::error_code& error) {
    if (error == boost::asio::error::operation_aborted || !socket_.is_open()) return;
    for (int i = 0; i < kDatagramsPerTurn && answer_one(); ++i) continue;
    wait();
  });
}

bool UdpResponder::answer_one() {
  sockaddr_storage client{};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(in6_pktinfo))];
  iovec bytes{request_.data(), request_.size()};
  msghdr message{};
  message.msg_name = &client;
  message.msg_namelen = sizeof client;
  message.msg_iov = &bytes;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  const ssize_t size = ::recvmsg(socket_.native_handle(), &message, MSG_DONTWAIT);
  if (size < 0) return errno != EAGAIN;
  const std::string_view response = handler_({request_.data(), static_cast<size_t>(size)});
  if (response.empty()) return true;
  bytes = {const_cast<char*>(response.data()), response.size()};
  clear_interface(message);
  ::sendmsg(socket_.native_handle(), &message, MSG_DONTWAIT);
  return true;
}

}  // namespace paddock::discovery
