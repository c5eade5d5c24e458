// AddressOrder: which of a server's addresses to try first. Pure: chance comes in at construction.
//
// Invariants
// 1. Many clients spread over the servers that share a name.
// 2. The address that was tried last comes last: it may take connections and never answer.
// 3. Otherwise the resolver's first kind of address, IPv4 or IPv6, comes first: the other one may lead
// nowhere.
#pragma once

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <vector>

#include "protocol/base/random.h"

namespace paddock::client {

class AddressOrder {
 public:
  using Endpoint = boost::asio::ip::tcp::endpoint;

  explicit AddressOrder(uint64_t seed) : random_(seed) {}

  void arrange(std::vector<Endpoint>& addresses) {
    if (addresses.empty()) return;
    const auto kind = addresses.front().protocol();
    for (size_t i = addresses.size(); i > 1; --i) std::swap(addresses[i - 1], addresses[random_.below(i)]);
    const auto rank = [&](const Endpoint& at) { return at == last_ ? 2 : at.protocol() == kind ? 0 : 1; };
    std::stable_sort(addresses.begin(), addresses.end(),
                     [&](const Endpoint& a, const Endpoint& b) { return rank(a) < rank(b); });
  }
  void tried(const Endpoint& address) { last_ = address; }

 private:
  Random random_;
  Endpoint last_;
};

}  // namespace paddock::client
