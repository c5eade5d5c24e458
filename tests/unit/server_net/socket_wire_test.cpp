#include "server/net/wires/socket_wire.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <catch2/catch.hpp>
#include <chrono>
#include <deque>
#include <vector>

namespace paddock::net {
namespace {

// A wire and its client. Each write of queued output takes a millisecond.
struct WiredClient final : WireListener {
  WiredClient(Poller& poller, Poller::Time& clock) : now(clock), wire(poller, *this) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) == 0);
    const int buffer_bytes = 64 << 10;
    REQUIRE(::setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes) == 0);
    REQUIRE(wire.attach(DetachedStream(ends[0], false, nullptr)));
    client = DetachedStream(ends[1], false, nullptr);
  }

  void on_readable() override {}
  void on_written() override { now += std::chrono::milliseconds(1); }
  void on_lost() override { FAIL("the connection is lost"); }

  void send(const Bytes& value) { REQUIRE(wire.send({}, {{0, value}}, 0)); }
  // Returns whether anything has arrived.
  bool read_all() {
    const size_t before = received;
    std::array<char, 64 << 10> space{};
    for (Wire::Error error; !error;) received += client.read_some(space, error);
    return received > before;
  }

  Poller::Time& now;
  SocketWire wire;
  DetachedStream client;
  size_t received = 0;
};

struct LargeResponses {
  LargeResponses() {
    for (int i = 0; i < 20; ++i) clients.emplace_back(*poller, now).send(value);
  }

  ptrdiff_t count_served() { return std::ranges::count_if(clients, &WiredClient::read_all); }
  // Returns the number of clients that the round has written to.
  ptrdiff_t run_round() {
    for (const int before = rounds; rounds == before;) REQUIRE(io.run_one_for(std::chrono::seconds(30)) == 1);
    return count_served();
  }

  const Bytes value{std::string(3 << 20, 'v')};
  boost::asio::io_context io;
  Poller::Time now;
  int rounds = 0;
  std::shared_ptr<Poller> poller = std::make_shared<Poller>(
      io, [this] { ++rounds; }, [this] { return now; });
  std::deque<WiredClient> clients;
};

}  // namespace

TEST_CASE_METHOD(LargeResponses, "large responses take turns over many rounds, and all arrive") {
  count_served();
  const size_t first_write = clients.front().received;
  for (size_t round = 0; round < clients.size(); ++round) REQUIRE(run_round() == 1);
  for (const WiredClient& client : clients) CHECK(client.received > first_write);
  while (std::ranges::any_of(clients, [](const WiredClient& client) { return client.wire.is_blocked(); }))
    REQUIRE(run_round() <= 1);
  for (const WiredClient& client : clients) CHECK(client.received == value.size());
}

TEST_CASE_METHOD(LargeResponses, "a new response does not wait for the queued output of others") {
  CHECK(count_served() == std::ssize(clients));
  WiredClient light(*poller, now);
  light.send(Bytes(std::string(16 << 10, 'v')));
  light.read_all();
  CHECK(light.received == 16 << 10);
}

TEST_CASE_METHOD(LargeResponses, "large responses get as much time as the other work of a busy thread") {
  count_served();
  REQUIRE(run_round() == 1);  // the others now wait for their turns
  now += std::chrono::milliseconds(8);
  CHECK(run_round() == 8);
  CHECK(run_round() == 1);
}

TEST_CASE_METHOD(LargeResponses, "a connection that closes before its turn does not stop the others") {
  count_served();
  run_round();
  while (clients.size() > 1) clients.pop_front();
  const WiredClient& successor = clients.emplace_back(*poller, now);  // it reuses a descriptor
  while (clients.front().wire.is_blocked()) run_round();
  CHECK(clients.front().received == value.size());
  CHECK(successor.received == 0);
}

}  // namespace paddock::net
