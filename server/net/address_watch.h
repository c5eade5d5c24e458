// AddressWatch: follows the host to which a port is bound. A running server can get another address, from
// DHCP or from a container network, and a socket on the old address then receives nothing.
//
// Every second it checks that this machine still has the address. It looks up a name every five seconds, and
// every second while the port is unreachable. All watches use the same instants, so the ports of one name
// share a lookup. Loopback literals, `localhost` and the wildcards never change, and cost nothing.
//
// The port is also bound to the name's further addresses on this machine. A failure there is only reported.
//
// Owner: whoever owns the socket. Threads: that of the io_context; it never waits for a lookup.
//
// Invariants
// 1. The address changes only to one that the name has and this machine has, and never to a wildcard.
// 2. An address that both still have is kept, whatever the order of the answer. A failed lookup changes
//    nothing.
// 3. No callback is called after the destruction.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/errands/resolver.h"

namespace paddock::net {

// The first of `found` that this machine has, or else the first. Requires: `found` is not empty.
boost::asio::ip::tcp::endpoint prefer_local(const errands::Resolver::Endpoints& found);

// Stores the answer for a name of this machine, so that a port opens on all its addresses without another
// lookup. Threads: any.
void remember_own_addresses(const std::string& host, const errands::Resolver::Endpoints& found);

// The state of a host to which sockets of this process are bound.
struct BoundHost {
  std::string host;
  std::string address;
  std::string problem;   // empty: none
  bool is_down = false;  // the address is gone, or a port cannot be opened on the new one
};

// One entry for each watched host, with the worst state among its ports. Threads: any.
std::vector<BoundHost> bound_hosts();
// The problem of the first host that is down, as a sentence; empty if there is none. Threads: any.
std::string own_address_problem();

class AddressWatch : public std::enable_shared_from_this<AddressWatch> {
 public:
  using Address = boost::asio::ip::address;
  // Binds the port to the new address. After a fault it is called again every second.
  using Rebind = std::function<Status(const Address&)>;
  // Binds the port to a further address, until the result is destroyed.
  using BindFurther = std::function<Result<std::shared_ptr<void>>(const Address&)>;

  // `address` is what `host` resolves to now, if that is known. Without `rebind`, the watch only keeps
  // address() current, and bound_hosts() does not list it.
  static std::shared_ptr<AddressWatch> start(boost::asio::io_context& io, std::string host,
                                             const std::optional<Address>& address, Rebind rebind,
                                             BindFurther bind_further = nullptr);

  AddressWatch(boost::asio::io_context& io, std::string host, std::optional<Address> address, Rebind rebind);
  ~AddressWatch();
  AddressWatch(const AddressWatch&) = delete;
  AddressWatch& operator=(const AddressWatch&) = delete;

  const std::optional<Address>& address() const { return address_; }

 private:
  void check_later();
  void check();
  void check_presence();
  void follow(const boost::system::error_code& error, const errands::Resolver::Endpoints& found);
  void bind_further_addresses();
  bool is_down() const { return is_missing_ || has_rebind_failed_; }
  void publish() const;

  const std::string host_;
  const bool is_name_;
  const Rebind rebind_;
  const uint64_t id_;  // in the list of bound hosts
  std::optional<Address> address_;
  std::optional<Address> previous_;  // the port is still open there
  BindFurther bind_further_;
  std::map<Address, std::shared_ptr<void>> further_;
  std::string further_failure_;
  bool is_missing_ = false;  // this machine does not have address_
  bool has_rebind_failed_ = false;
  std::string obstacle_;  // why the last lookup led to no usable address
  std::chrono::steady_clock::time_point next_lookup_;
  boost::asio::steady_timer timer_;
  errands::Resolver resolver_;
};

}  // namespace paddock::net
