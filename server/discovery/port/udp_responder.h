// UdpResponder: a UDP socket that answers each datagram with at most one datagram, from the address that the
// request was sent to. Clients discard a response from another address, which is what a wildcard socket would
// choose on a host with several. A response that the socket cannot take at once is dropped.
//
// Owner: a DnsServer, which destroys it after its io_context has stopped. Threads: that of the io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <functional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::discovery {

class UdpResponder {
 public:
  // Returns the response, or nothing. A request that is too large is cut after one byte more than the limit.
  using Handler = std::function<std::string_view(std::string_view request)>;

  UdpResponder(boost::asio::io_context& io, size_t max_request_bytes, Handler handler)
      : socket_(io), request_(max_request_bytes + 1, '\0'), handler_(std::move(handler)) {}

  // Either wildcard address means all addresses of both IP versions. A fault names the address. A further
  // call closes the socket of the previous one.
  Status open(const boost::asio::ip::udp::endpoint& endpoint);
  void close();

 private:
  boost::system::error_code bind(const boost::asio::ip::udp::endpoint& endpoint);
  void wait();
  // False: no datagram is waiting.
  bool answer_one();

  boost::asio::ip::udp::socket socket_;
  std::string request_;
  const Handler handler_;
};

}  // namespace paddock::discovery
