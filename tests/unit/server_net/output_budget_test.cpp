// Shared output, and the bound on all unsent responses.
#include "server/net/clients/output_budget.h"

#include <array>

#include "protocol/base/random.h"
#include "server/net/wires/send_queue.h"
#include "server_fixture.h"

namespace paddock::net {
namespace {

constexpr size_t kResponseBound = 64 << 20;

// The response to a frame "N" is expected to take N bytes.
struct RespondingServer : ServerFixture {
  explicit RespondingServer(size_t io_threads)
      : ServerFixture(
            [] {
              ClientServerOptions options;
              options.response_bytes = kResponseBound;
              options.io_threads_min_connections = 0;
              return options;
            }(),
            io_threads) {}

  size_t held_output_bytes() const override { return held + outdated; }
  size_t held_output_bytes_of(ConnectionId) const override { return held_by_each; }
  size_t outdated_output_bytes() const override { return outdated; }
  void on_backlog_pings(ConnectionId, int32_t count) override { pings += count; }
  size_t response_bytes(ConnectionId, std::string_view frame) const override {
    return frame == "hello" ? 0 : std::stoul(std::string(frame));
  }
  void ask(Tcp::socket& client, size_t bytes) { write(client, framed(std::to_string(bytes))); }
  bool is_answered(Tcp::socket& client, size_t bytes) {
    const std::string echoed = framed(std::to_string(bytes));
    return read(client, echoed.size()) == echoed;
  }
  // As the host does with every tick.
  void poll_until(const std::function<bool()>& happened) {
    until([&] {
      server->resume_throttled();
      return happened();
    });
  }

  size_t held = 0;
  size_t held_by_each = 0;
  size_t outdated = 0;
  int32_t pings = 0;
};

}  // namespace

TEST_CASE("a send queue returns its copied and shared bytes in order, however they are consumed") {
  Random random(GENERATE(1U, 2U, 3U));
  const auto some_bytes = [&] {
    const size_t limits[] = {2, 100, 40'000};
    return std::string(random.below(limits[random.below(3)]), static_cast<char>('a' + random.below(26)));
  };
  SendQueue queue;
  std::string expected;
  for (int round = 0; round < 1000; ++round) {
    std::string bytes = some_bytes();
    expected += bytes;
    SharedParts shared;
    for (size_t parts = random.below(3); parts > 0; --parts) {
      expected += shared.emplace_back(bytes.size(), Bytes(some_bytes())).second.view();
      const std::string between = some_bytes();
      bytes += between;
      expected += between;
    }
    queue.append(std::move(bytes), std::move(shared));
    while (!queue.empty() && random.below(4) > 0) {
      std::array<std::string_view, 4> views;
      std::string head;
      for (const std::string_view view : std::span(views).first(queue.head(views, 50'000))) head += view;
      REQUIRE((!head.empty() && head.size() <= 50'000 && expected.starts_with(head)));
      const size_t count = random.below(2) == 0 ? head.size() : random.below(head.size());
      queue.consume(count);
      expected.erase(0, count);
    }
    REQUIRE(queue.size() == expected.size());
  }
}

TEST_CASE("a send queue releases a shared value as soon as it is written") {
  const auto owner = std::make_shared<const std::string>("value");
  SendQueue queue;
  queue.append("[]", {{1, Bytes({owner, owner->data()}, owner->size())}});
  queue.consume(5);
  CHECK(owner.use_count() == 2);
  queue.consume(1);
  CHECK(owner.use_count() == 1);
}

TEST_CASE("a large response waits for the budget, and a small one does not") {
  RespondingServer fixture(GENERATE(0U, 2U));
  auto large = fixture.connect_with_session();
  auto usual = fixture.connect_with_session();
  auto small = fixture.connect_with_session();
  fixture.held = kResponseBound + 1;
  fixture.ask(large, 5'000'000);
  fixture.ask(usual, 500'000);
  fixture.until([&] {
    const auto all = fixture.server->connections();
    return all[0].interest == 0 && all[1].interest == 0;
  });
  fixture.ask(small, 100);
  CHECK(fixture.is_answered(small, 100));
  CHECK(fixture.frames.size() == 4);

  fixture.held = kResponseBound - 1;
  fixture.server->resume_throttled();
  CHECK(fixture.is_answered(usual, 500'000));
  CHECK(fixture.frames.size() == 5);
  fixture.held = 0;
  fixture.server->resume_throttled();
  CHECK(fixture.is_answered(large, 5'000'000));
}

TEST_CASE("the pings of a client that is not read because of the budget are still heard") {
  RespondingServer fixture(GENERATE(0U, 2U));
  auto client = fixture.connect_with_session();
  fixture.held = kResponseBound;
  fixture.held_by_each = 2 * OutputBudget::kFloorBytes;
  fixture.write(client, framed(std::string("\xff\xff\xff\xfe\0\0\0\x0b", 8)));
  fixture.poll_until([&] { return fixture.pings == 1; });
  CHECK(fixture.frames.size() == 1);
}

TEST_CASE("copies count against the budget until they are read, and shared values do not") {
  RespondingServer fixture(GENERATE(0U, 2U));
  auto client = fixture.connect_with_session();
  const size_t size = 16 << 20;
  fixture.server->send(ConnectionId{1}, "[]", false, 0, 0, {{1, Bytes(std::string(size, 's'))}});
  CHECK(fixture.server->response_bytes() < 100);
  fixture.server->send(ConnectionId{1}, std::string(100'000, 'c'), false);
  CHECK(fixture.server->response_bytes() >= 100'000);
  CHECK((fixture.read(client, size + 100'002) ==
         "[" + std::string(size, 's') + "]" + std::string(100'000, 'c')));
  fixture.until([&] { return fixture.server->response_bytes() == 0; });
}

TEST_CASE("changed values below the ceiling cost only stalled readers their connections") {
  RespondingServer fixture(0U);
  OutputBudget budget(fixture, 16 << 20);
  budget.set_ceiling(40 << 20);
  fixture.outdated = 30 << 20;
  CHECK(budget.outdated_excess() == 10 << 20);
  CHECK(budget.urgent_excess() == 0);
  fixture.held = 11 << 20;
  CHECK(budget.urgent_excess() == 1 << 20);
}

TEST_CASE("too many changed values close the connection that shares them, and no other") {
  RespondingServer fixture(GENERATE(0U, 2U));
  auto stalled = fixture.connect_with_session();
  auto idle = fixture.connect_with_session();
  fixture.server->send(ConnectionId{1}, "[]", false, 0, 0, {{1, Bytes(std::string(16 << 20, 's'))}});
  fixture.outdated = 2 * kResponseBound;
  fixture.poll_until([&] { return fixture.log.ends_with("end 1;"); });
  CHECK(fixture.server->counters().slow_readers_closed == 1);
  CHECK(fixture.remarks.at(0).find("too many values have changed") != std::string::npos);
  fixture.ask(idle, 100);
  CHECK(fixture.is_answered(idle, 100));
}

}  // namespace paddock::net
