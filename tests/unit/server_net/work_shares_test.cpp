#include "server/net/clients/work_shares.h"

#include <thread>

#include "server_fixture.h"

using namespace paddock;
using namespace paddock::net;
using namespace std::chrono_literals;

namespace {

// Clients of two addresses at a server that takes 5 ms for each frame "heavy".
struct Busy : ServerFixture {
  static ClientServerOptions options() {
    ClientServerOptions options;
    options.address = "0.0.0.0";
    options.work_quantum_us = 1000;
    return options;
  }
  Busy() : ServerFixture(options()) {}

  bool on_frame(ConnectionId connection, std::string_view frame) override {
    if (frame == "heavy") std::this_thread::sleep_for(5ms);
    return ServerFixture::on_frame(connection, frame);
  }
  Tcp::socket connect_from(const char* address) {
    Tcp::socket socket(io);
    socket.open(Tcp::v4());
    socket.bind(Tcp::endpoint(boost::asio::ip::make_address(address), 0));
    socket.connect(Tcp::endpoint(boost::asio::ip::make_address("127.0.0.1"), server->port()));
    socket.non_blocking(true);
    write(socket, framed("hello"));
    CHECK(read(socket, 9) == framed("hello"));
    return socket;
  }
  size_t count(std::string_view what) const {
    return static_cast<size_t>(std::count(frames.begin(), frames.end(), what));
  }
};

// A server whose clients wait long for their turn after the frame "heavy".
struct Indebted : ServerFixture {
  static ClientServerOptions options() {
    ClientServerOptions options;
    options.work_quantum_us = 10;
    options.io_threads_min_connections = 0;
    return options;
  }
  explicit Indebted(size_t thread_count) : ServerFixture(options(), thread_count) {}

  bool on_frame(ConnectionId connection, std::string_view frame) override {
    if (frame == "heavy") std::this_thread::sleep_for(10ms);
    has_long_rounds = has_long_rounds || frame == "heavy";
    return ServerFixture::on_frame(connection, frame);
  }
  void on_batch_end() override {
    ServerFixture::on_batch_end();
    if (has_long_rounds) std::this_thread::sleep_for(10ms);
  }
  void on_backlog(ConnectionId, bool heard, bool) override { ++(heard ? heard_count : silent_count); }
  void on_backlog_pings(ConnectionId, int32_t count) override { pings += count; }
  Tcp::socket connect_in_debt() {
    worker = connect_with_session();
    auto socket = connect_with_session();
    write(worker, framed("heavy"));
    until([&] { return has_long_rounds; });
    return socket;
  }

  Tcp::socket worker{io};
  bool has_long_rounds = false;
  int heard_count = 0;
  int silent_count = 0;
  int pings = 0;
};

std::string times(int count, std::string_view frame) {
  std::string stream;
  for (int i = 0; i < count; ++i) stream += framed(frame);
  return stream;
}

}  // namespace

TEST_CASE("a share: what is spent above the quantum is owed in later rounds, what is not used is gone") {
  WorkShares shares(1ms);
  WorkShare share;
  CHECK(shares.may_work(share));
  shares.charge(share, 999us);
  CHECK(shares.may_work(share));
  shares.charge(share, 2501us);
  CHECK_FALSE(shares.may_work(share));
  for (int round = 0; round < 2; ++round) {
    shares.next_round();
    CHECK_FALSE(shares.may_work(share));
  }
  shares.next_round();
  CHECK(shares.may_work(share));
  for (int round = 0; round < 100; ++round) shares.next_round();
  shares.charge(share, 1ms);
  CHECK_FALSE(shares.may_work(share));
}

TEST_CASE("an address owes no more than the limit, however long its request seems to take") {
  WorkShares shares(2ms);
  WorkShare share;
  for (int i = 0; i < 3; ++i) shares.charge(share, 2s);
  int rounds = 0;
  for (; !shares.may_work(share); ++rounds) shares.next_round();
  CHECK(rounds == 1 + WorkShares::kMaxDebt / 2ms);
}

TEST_CASE("time in which the thread does not run is not reported as work") {
  WorkShares shares(2ms);
  WorkShare share;
  Turn turn(shares, share);
  std::this_thread::sleep_for(200ms);
  CHECK(turn.end() < 100ms);
}

TEST_CASE("the pings of a connection that waits for its turn are reported, and its frames keep their order") {
  Indebted fixture(GENERATE(0U, 1U));
  auto quiet = fixture.connect_in_debt();
  const std::string stream = framed("read") + framed(std::string("\xff\xff\xff\xfe\0\0\0\x0b", 8));
  fixture.write(quiet, stream);
  fixture.until([&] { return fixture.pings == 1; });
  // A client that sends nothing more must expire.
  const int heard_count = fixture.heard_count;
  fixture.until([&] { return fixture.silent_count >= 2; });
  CHECK(fixture.heard_count == heard_count);
  CHECK(fixture.frames.back() == "heavy");
  fixture.has_long_rounds = false;
  CHECK(fixture.read(quiet, stream.size()) == stream);
}

TEST_CASE("a large frame that waits for its turn is not read ahead, and its client counts as heard") {
  Indebted fixture(GENERATE(0U, 1U));
  auto sender = fixture.connect_in_debt();
  const std::string request = framed(std::string(100'000, 'x'));
  const auto received = fixture.server->counters().bytes_received;
  fixture.write(sender, request.substr(0, 20'000));
  fixture.until([&] { return fixture.heard_count >= 2; });
  CHECK(fixture.server->counters().bytes_received - received < 1000);
  fixture.has_long_rounds = false;
  fixture.write(sender, request.substr(20'000));
  CHECK(fixture.read(sender, request.size()) == request);
}

TEST_CASE("an address that asks for much does not keep others waiting, however many connections it has") {
  Busy busy;
  auto victim = busy.connect_from("127.0.0.1");
  std::vector<ServerFixture::Tcp::socket> greedy;
  for (int i = 0; i < 10; ++i) greedy.push_back(busy.connect_from("127.0.0.2"));
  for (auto& socket : greedy) busy.write(socket, times(20, "heavy"));
  busy.until([&] { return busy.count("heavy") >= 2; });
  for (int i = 0; i < 5; ++i) {
    const size_t before = busy.count("heavy");
    busy.write(victim, framed("ping"));
    CHECK(busy.read(victim, 8) == framed("ping"));
    CHECK(busy.count("heavy") - before <= 3);
  }
  CHECK(busy.count("heavy") < 200);
  // And is served in the end, each connection in its order.
  for (auto& socket : greedy) CHECK(busy.read(socket, 20 * 9) == times(20, "heavy"));
}

TEST_CASE("one address cannot fill a batch with large shared responses") {
  struct Sharing : Busy {
    size_t shared_output_bytes_of(ConnectionId) const override { return 1 << 20; }
    void on_batch_end() override {
      largest_batch = std::max(largest_batch, outputs.size());
      Busy::on_batch_end();
    }
    size_t largest_batch = 0;
  } sharing;
  std::vector<ServerFixture::Tcp::socket> greedy;
  while (greedy.size() < 20) greedy.push_back(sharing.connect_from("127.0.0.2"));
  for (auto& socket : greedy) boost::asio::write(socket, boost::asio::buffer(framed("list")));
  for (auto& socket : greedy) CHECK(sharing.read(socket, 8) == framed("list"));
  // A batch spans two rounds, and a quantum covers two responses.
  CHECK(sharing.largest_batch <= 4);
}

TEST_CASE("a streamed response continues while other connections of its address use every quantum") {
  struct Streaming : Busy {
    void on_room(ConnectionId connection) override {
      if (++pieces < 5) waiting = connection;
    }
    void on_batch_end() override {
      Busy::on_batch_end();
      if (const auto connection = std::exchange(waiting, std::nullopt)) server->await_room(*connection);
    }
    std::optional<ConnectionId> waiting;
    int pieces = 0;
  } busy;
  const auto streamed = busy.connect_from("127.0.0.2");
  auto greedy = busy.connect_from("127.0.0.2");
  busy.write(greedy, times(100, "heavy"));
  busy.until([&] { return busy.count("heavy") >= 2; });
  busy.waiting = ConnectionId{1};
  busy.until([&] { return busy.pieces == 5; });
  CHECK(busy.count("heavy") < 100);
}

TEST_CASE("connections of one address take turns") {
  Busy busy;
  auto first = busy.connect_from("127.0.0.2");
  auto second = busy.connect_from("127.0.0.2");
  busy.write(first, times(30, "heavy"));
  busy.until([&] { return busy.count("heavy") >= 2; });
  busy.write(second, framed("light"));
  CHECK(busy.read(second, 9) == framed("light"));
  CHECK(busy.count("heavy") < 10);
  CHECK(busy.read(first, 30 * 9) == times(30, "heavy"));
}

TEST_CASE("who sends a frame in pieces gets a turn, too") {
  Busy busy;
  auto first = busy.connect_from("127.0.0.2");
  auto second = busy.connect_from("127.0.0.2");
  const std::string light = framed("light");
  busy.write(second, light.substr(0, 6));
  busy.settle();
  busy.write(first, times(60, "heavy"));
  busy.until([&] { return busy.count("heavy") >= 2; });
  busy.write(second, light.substr(6));
  CHECK(busy.read(second, light.size()) == light);
  CHECK(busy.count("heavy") < 20);
  CHECK(busy.read(first, 60 * 9) == times(60, "heavy"));
}

TEST_CASE("who may go on between two batches does, though its address is in debt") {
  ClientServerOptions options;
  options.work_quantum_us = 100;
  ServerFixture fixture(options);
  auto first = fixture.connect_with_session();
  auto second = fixture.connect_with_session();
  fixture.throttled_connections = {ConnectionId{2}};
  fixture.write(second, framed("light"));
  fixture.settle();
  // Large answers are work, too, and nobody waits for a round because of it.
  for (int i = 0; i < 2; ++i) fixture.server->send(ConnectionId{1}, std::string(8 << 20, 'x'), false);
  fixture.throttled_connections.clear();
  fixture.server->resume_throttled();
  CHECK(fixture.read(second, 9) == framed("light"));
}

TEST_CASE("who is alone goes on without anything else happening") {
  Busy busy;
  auto client = busy.connect_from("127.0.0.2");
  busy.write(client, times(40, "heavy"));
  CHECK(busy.read(client, 40 * 9) == times(40, "heavy"));
}
