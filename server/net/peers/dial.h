// Dial: one attempt to reach a server under any of its addresses. Names are resolved anew; several addresses
// are tried side by side, and so are those of one name (address_race.h). The first that answers wins.
// While it waits for a name's last good address, it repeats the lookup and also tries a new answer.
// A fallback address is tried once the others have failed or had a short head start.
// The rules of address_race.h for a refusal apply across all addresses: the silent ones then get about half
// a second, in which the refusing one is tried again.
//
// Owner: whoever started it and the operations that are pending. Loop thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "server/net/peers/peer_address.h"

namespace paddock::net {

class Dial : public std::enable_shared_from_this<Dial> {
 public:
  // With a socket that does not block and does not delay small writes, or with the reason: connection_refused
  // if any address refused. Never called inside start().
  using Done = std::function<void(const boost::system::error_code&, boost::asio::ip::tcp::socket)>;

  static std::shared_ptr<Dial> start(boost::asio::io_context& io, const std::vector<PeerAddress>& addresses,
                                     int64_t timeout_ms, Done done, FallbackAddress fallback = nullptr);
  // `done` is not called any more.
  void cancel();

  Dial(boost::asio::io_context& io, Done done);

 private:
  struct Way;

  void begin(const std::vector<PeerAddress>& addresses, int64_t timeout_ms);
  void resolve(Way& way, const PeerAddress& address);
  void resolve_again(Way& way, const PeerAddress& address);
  void connect(Way& way, const std::vector<boost::asio::ip::tcp::endpoint>& endpoints);
  void take_result(Way& way, const boost::system::error_code& error, boost::asio::ip::tcp::socket socket);
  void retry_refused_later();
  void poll_fallback();
  void try_fallback();
  void failed(const boost::system::error_code& error);
  void finish(const boost::system::error_code& error, boost::asio::ip::tcp::socket socket);

  boost::asio::io_context& io_;
  Done done_;
  boost::asio::steady_timer deadline_;
  std::vector<std::unique_ptr<Way>> ways_;
  FallbackAddress fallback_;  // null once its address has been tried
  uint16_t fallback_port_ = 0;
  boost::asio::steady_timer fallback_timer_{io_};
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  boost::asio::steady_timer retry_timer_{io_};
  std::optional<int64_t> retries_left_;  // set by the first refusal
  size_t open_ways_ = 0;                 // that have not failed yet
  boost::system::error_code reason_;
};

}  // namespace paddock::net
