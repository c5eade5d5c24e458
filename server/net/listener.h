// Listener: one listening port. Hands over what connects, and closes what exceeds the DescriptorBudget of
// its kind of port. Rests a moment when the process has no file descriptor left.
//
// A port that is bound to a name listens on all of the name's local addresses, and follows it to a new one
// (address_watch.h). It also stays open on the previous address, which clients may have cached.
//
// Owner: whoever serves the port. Loop thread. After close() or the destructor no socket is handed over any
// more.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "protocol/base/result.h"
#include "server/net/descriptor_budget.h"

namespace paddock::net {

class AddressWatch;

class Listener {
 public:
  using OnSocket = std::function<void(boost::asio::ip::tcp::socket)>;

  // Both may be null.
  struct Shortage {
    // Closes an idle connection of this port in favor of a new one. Returns false if there is none.
    std::function<bool()> make_room;
    // A connection was closed or must wait, because there is no file descriptor for it.
    std::function<void()> refused;
  };

  Listener(boost::asio::io_context& io, PortKind kind, Shortage shortage = {});
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // Listens from here on. `endpoint` is what `host`, a name or a number, resolves to now. Either wildcard,
  // 0.0.0.0 or ::, means open_any(), as in Java. `backlog` of 0 or less: the system's. A fault names the
  // address.
  Status open(const std::string& host, const boost::asio::ip::tcp::endpoint& endpoint, int backlog,
              OnSocket on_socket);
  // The same on all addresses of the machine; a host without IPv6 has no wildcard of both versions.
  Status open_any(uint16_t port, int backlog, const OnSocket& on_socket);
  void close();
  bool is_open() const;
  uint16_t port() const;  // 0 if closed
  boost::asio::ip::tcp::endpoint endpoint() const;

 private:
  struct State;
  Status open_exactly(const boost::asio::ip::tcp::endpoint& endpoint, int backlog, OnSocket on_socket);
  Status rebind(const boost::asio::ip::address& address, int backlog);
  Result<std::shared_ptr<void>> bind_further(const boost::asio::ip::address& address, int backlog);

  boost::asio::io_context& io_;
  std::shared_ptr<State> state_;
  std::shared_ptr<State> previous_;  // null until the address changes
  std::shared_ptr<AddressWatch> watch_;
};

// How long the loop may wait for a name of this machine: others rely on it meanwhile.
inline constexpr std::chrono::milliseconds kOwnNamePatience{250};

// An address of this machine, by number or by name. Blocks for a name, but for no longer than `patience`. Of
// several addresses it prefers one that this machine has. A fault names `host`.
Result<boost::asio::ip::tcp::endpoint> resolve_local(const std::string& host, int32_t port,
                                                     std::chrono::milliseconds patience);

}  // namespace paddock::net
