#include "client/connection/address_order.h"

#include <catch2/catch.hpp>
#include <set>

namespace paddock::client {
namespace {

using Endpoint = AddressOrder::Endpoint;

Endpoint at(const char* address) {
  return Endpoint(boost::asio::ip::make_address(address), 2181);
}

}  // namespace

TEST_CASE("clients spread over the addresses of a name, of the kind that the resolver prefers") {
  std::set<Endpoint> first;
  for (uint64_t seed = 0; seed < 50; ++seed) {
    std::vector<Endpoint> addresses = {at("10.0.0.1"), at("fd00::1"), at("10.0.0.2"), at("10.0.0.3")};
    AddressOrder(seed).arrange(addresses);
    first.insert(addresses.front());
    CHECK(addresses.back() == at("fd00::1"));
  }
  CHECK(first == std::set<Endpoint>{at("10.0.0.1"), at("10.0.0.2"), at("10.0.0.3")});
}

TEST_CASE("the address that was tried last is the last to be tried again") {
  AddressOrder order(7);
  for (int i = 0; i < 20; ++i) {
    std::vector<Endpoint> addresses = {at("10.0.0.1"), at("10.0.0.2"), at("fd00::1")};
    const Endpoint last = addresses[static_cast<size_t>(i) % 3];
    order.tried(last);
    order.arrange(addresses);
    CHECK(addresses.back() == last);
  }
}

}  // namespace paddock::client
