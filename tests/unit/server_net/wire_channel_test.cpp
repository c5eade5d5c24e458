// Both ends of a channel run on this thread, in an order that a seed chooses. Clients are socket pairs, so a
// seed always gives the same run.
#include "server/net/wires/wire_channel.h"

#include <sys/socket.h>

#include <array>
#include <boost/asio/error.hpp>
#include <catch2/catch.hpp>
#include <list>
#include <random>

namespace paddock::net {
namespace {

using std::chrono::milliseconds;

// The bytes from `offset` on of a stream that differs for each `name`.
std::string numbered_bytes(size_t name, size_t offset, size_t count) {
  std::string bytes(count, '\0');
  char* const to = bytes.data();
  for (size_t i = 0; i < count; ++i) to[i] = static_cast<char>(name * 31 + (offset + i) % 251);
  return bytes;
}

// A client, and the loop's side of its connection.
struct RelayedClient final : WireListener {
  RelayedClient(WireChannel& channel, size_t number) : name(number) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
    client = DetachedStream(ends[0], false, nullptr);
    wire.attach(channel, DetachedStream(ends[1], false, nullptr));
    wire.want_input();
  }

  void on_readable() override {
    REQUIRE(is_open);
    if (is_paused) return;
    std::string bytes(read_size, '\0');
    Wire::Error error;
    bytes.resize(wire.read_some(bytes, error));
    if (error == boost::asio::error::eof) {
      CHECK(consumed == requested);
      return close();
    }
    REQUIRE((bytes == numbered_bytes(name, consumed, bytes.size())));
    consumed += bytes.size();
    wire.want_input();
  }
  void on_written() override { REQUIRE(is_open); }
  void on_lost() override {
    REQUIRE(is_open);
    was_lost = true;
    close();
  }
  void on_parted(bool) override {
    REQUIRE(is_open);
    was_parted = true;
    close();
  }

  void close() {
    is_open = false;
    wire.close(Wire::Ending::gently);
  }
  void resume() {
    is_paused = false;
    wire.want_input();
  }
  void respond(size_t count, int32_t valid_ms = 0) {
    if (!is_open) return;
    REQUIRE(wire.send(numbered_bytes(name + 1, responded, count), valid_ms));
    responded += count;
  }
  size_t request(size_t count) {
    Wire::Error error;
    const size_t taken =
        client.is_open() ? client.write_some(numbered_bytes(name, requested, count), error) : 0;
    requested += taken;
    return taken;
  }
  size_t receive(size_t count) {
    if (!client.is_open()) return 0;
    std::string bytes(count, '\0');
    Wire::Error error;
    bytes.resize(client.read_some(bytes, error));
    REQUIRE((bytes == numbered_bytes(name + 1, received, bytes.size())));
    received += bytes.size();
    return bytes.size();
  }

  const size_t name;
  DetachedStream client;
  RelayWire wire{*this};
  bool is_open = true;
  bool is_paused = false;
  bool was_lost = false;
  bool was_parted = false;
  size_t read_size = 64 << 10;
  size_t requested = 0;
  size_t consumed = 0;
  size_t responded = 0;
  size_t received = 0;
};

struct ChannelWorld {
  ChannelWorld() = default;
  ChannelWorld(const ChannelWorld&) = delete;
  ChannelWorld& operator=(const ChannelWorld&) = delete;
  ~ChannelWorld() {
    clients.clear();
    channel->close();
    step(thread);
  }

  static size_t step(boost::asio::io_context& io) {
    io.restart();
    return io.poll_one();
  }
  void settle() {
    while (step(loop) + step(thread) > 0) continue;
  }
  RelayedClient& connect() { return clients.emplace_back(*channel, 2 * clients.size()); }

  boost::asio::io_context loop;
  boost::asio::io_context thread;
  std::chrono::steady_clock::time_point now;
  std::shared_ptr<WireChannel> channel = WireChannel::open(loop, thread, [this] { return now; });
  std::list<RelayedClient> clients;
};

void act_at_random(ChannelWorld& world, std::mt19937& random) {
  const auto below = [&](size_t limit) { return static_cast<size_t>(random() % limit); };
  const auto size = [&] { return 1 + below(below(8) == 0 ? 150'000 : 200); };
  if (world.clients.empty() || below(60) == 0) world.connect();
  const size_t back = below(std::min<size_t>(world.clients.size(), 4));
  RelayedClient& client = *std::next(world.clients.rbegin(), static_cast<std::ptrdiff_t>(back));
  const size_t action = below(200);
  if (action < 45) {
    ChannelWorld::step(world.loop);
  } else if (action < 90) {
    ChannelWorld::step(world.thread);
  } else if (action < 120) {
    client.request(size());
  } else if (action < 150) {
    client.respond(size());
  } else if (action < 175) {
    client.receive(size());
  } else if (action < 185) {
    world.channel->flush();
  } else if (action < 189) {
    client.is_paused = true;
  } else if (action < 195) {
    client.read_size = 1000 + size();
    client.resume();
  } else if (action < 196) {
    client.wire.widen_window(size());
  } else if (action < 197) {
    client.wire.confirm_output();
  } else if (action < 198) {
    client.wire.part(false);
  } else if (action < 199) {
    client.close();
  } else {
    client.client.close();
  }
}

}  // namespace

TEST_CASE("WireChannel: in any interleaving, bytes arrive in order and every slot is freed once") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    ChannelWorld world;
    for (int i = 0; i < 1000; ++i) act_at_random(world, random);

    for (RelayedClient& client : world.clients) {
      client.resume();
      client.wire.confirm_output();
      do {
        world.settle();
      } while (client.receive(1 << 20) > 0);
      CHECK(client.is_open <= client.client.is_open());
      if (!client.is_open) continue;
      CHECK(client.consumed == client.requested);
      CHECK(client.received == client.responded);
      CHECK(client.wire.unsent() == 0);
    }
    const auto open = std::ranges::count_if(world.clients, &RelayedClient::is_open);
    CHECK(world.channel->size() == static_cast<size_t>(open));
    CHECK(world.channel->partings() == 0);
  }
}

TEST_CASE("WireChannel: the thread reads one window ahead of the loop, and more only when it is widened") {
  ChannelWorld world;
  RelayedClient& client = world.connect();
  const auto flood = [&] {
    do {
      world.settle();
    } while (client.request(50'000) > 0);
  };
  const auto read_ahead = [&] {
    std::string bytes(8 << 20, '\0');
    Wire::Error error;
    return client.wire.read_some(bytes, error);
  };
  client.is_paused = true;
  flood();
  CHECK(read_ahead() == kInputWindow);
  client.wire.widen_window(500'000);
  flood();
  CHECK(read_ahead() == kInputWindow + 500'000);
  flood();
  CHECK(read_ahead() == kInputWindow);
}

TEST_CASE("WireChannel: output that a client does not read is counted, whether it is queued or blocked") {
  ChannelWorld world;
  RelayedClient& client = world.connect();
  client.respond(4 << 20);
  CHECK(client.wire.unsent() == 4 << 20);
  CHECK_FALSE(client.wire.is_blocked());
  world.settle();
  CHECK(client.wire.is_blocked());
  const size_t unsent = client.wire.unsent();
  CHECK(unsent == (4 << 20) - client.receive(4 << 20));
}

TEST_CASE("WireChannel: a small response does not wake the loop until confirmation is asked for") {
  ChannelWorld world;
  RelayedClient& client = world.connect();
  world.settle();
  client.respond(100);
  ChannelWorld::step(world.loop);
  while (ChannelWorld::step(world.thread) > 0) continue;
  CHECK(client.receive(1000) == 100);
  CHECK(ChannelWorld::step(world.loop) == 0);
  client.wire.confirm_output();
  CHECK(client.wire.unsent() == 100);
  world.settle();
  CHECK(client.wire.unsent() == 0);
}

TEST_CASE("WireChannel: a stalled thread closes the connection instead of writing an outdated response") {
  ChannelWorld world;
  RelayedClient& hasty = world.connect();
  RelayedClient& patient = world.connect();
  hasty.respond(GENERATE(100, 100'000), 500);
  hasty.respond(100);
  patient.respond(100, 501);
  world.channel->flush();
  world.now += milliseconds(501);
  world.settle();
  CHECK(hasty.was_lost);
  CHECK(hasty.receive(1000) == 0);
  CHECK(patient.receive(1000) == 100);
  CHECK(world.channel->late_closes() == 1);
}

TEST_CASE("WireChannel: a request on its way to the loop prevents parting") {
  ChannelWorld world;
  RelayedClient& client = world.connect();
  world.settle();
  client.request(10);
  if (GENERATE(false, true)) {
    while (ChannelWorld::step(world.thread) > 0) continue;
  }
  CHECK(client.wire.part(false) == Wire::Parting::asked);
  world.channel->flush();
  world.settle();
  CHECK_FALSE(client.was_parted);
  CHECK(client.consumed == 10);

  client.respond(10);
  CHECK(client.wire.part(false) == Wire::Parting::asked);
  world.settle();
  CHECK(client.was_parted);
  CHECK(client.receive(1000) == 10);
}

TEST_CASE("WireChannel: input of a closed connection does not reach the next one") {
  ChannelWorld world;
  RelayedClient& first = world.connect();
  world.settle();
  first.request(10);
  while (ChannelWorld::step(world.thread) > 0) continue;
  first.close();
  RelayedClient& second = world.connect();
  world.settle();
  RelayedClient& third = world.connect();
  world.settle();
  CHECK(first.consumed + second.consumed + third.consumed == 0);
  CHECK(world.channel->size() == 2);
}

}  // namespace paddock::net
