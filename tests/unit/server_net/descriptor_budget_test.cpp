#include "server/net/descriptor_budget.h"

#include <catch2/catch.hpp>
#include <initializer_list>

#include "server/net/listener.h"

namespace paddock::net {
namespace {

int64_t ceiling_beside(PortKind kind, std::initializer_list<PortKind> others) {
  DescriptorBudget::OpenPorts open;
  open.set(static_cast<size_t>(kind));
  for (const PortKind other : others) open.set(static_cast<size_t>(other));
  return DescriptorBudget(16'384, open).ceiling(kind);
}

}  // namespace

TEST_CASE("only open ports reserve file descriptors") {
  using enum PortKind;
  CHECK(ceiling_beside(etcd, {}) == 16'256);
  CHECK(ceiling_beside(etcd, {peer}) == 15'744);
  CHECK(ceiling_beside(etcd, {peer, admin}) == 15'680);
  CHECK(ceiling_beside(etcd, {peer, admin, client}) == 11'760);
  CHECK(ceiling_beside(etcd, {peer, admin, discovery}) == 11'760);
  CHECK(ceiling_beside(etcd, {peer, admin, client, discovery}) == 7840);
  CHECK(ceiling_beside(discovery, {peer, admin, etcd}) == 15'680);
  CHECK(ceiling_beside(discovery, {peer, admin, client}) == 11'760);
  CHECK(ceiling_beside(client, {peer, admin, discovery, etcd}) == 15'680);
  CHECK(ceiling_beside(peer, {}) == 16'320);
}

TEST_CASE("a listener reserves file descriptors from its opening to its closing") {
  const auto etcd_ceiling = [] { return DescriptorBudget::of_process().ceiling(PortKind::etcd); };
  const auto ignore = [](const boost::asio::ip::tcp::socket&) {};
  const int64_t alone = etcd_ceiling();
  boost::asio::io_context io;
  Listener listener(io, PortKind::discovery);
  CHECK(etcd_ceiling() == alone);
  REQUIRE(listener.open("127.0.0.1", {boost::asio::ip::address_v4::loopback(), 0}, 0, ignore).ok());
  Listener conflicting(io, PortKind::discovery);
  CHECK_FALSE(conflicting.open("127.0.0.1", listener.endpoint(), 0, ignore).ok());
  CHECK(etcd_ceiling() < alone);
  listener.close();
  CHECK(etcd_ceiling() == alone);
}

}  // namespace paddock::net
