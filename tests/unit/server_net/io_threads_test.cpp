#include "server/net/threads/io_threads.h"

#include <future>
#include <numeric>

#include "server/net/threads/mailbox.h"
#include "server_fixture.h"

namespace paddock::net {
namespace {

// Three I/O threads, to which connections move from `min_connections` on.
struct ThreadedServer : ServerFixture {
  explicit ThreadedServer(size_t min_connections = 0, ClientServerOptions options = {})
      : ServerFixture(with_minimum(std::move(options), min_connections), 3) {}

  static ClientServerOptions with_minimum(ClientServerOptions options, size_t min_connections) {
    options.io_threads_min_connections = min_connections;
    return options;
  }
  void on_parted(ConnectionId connection, bool) override {
    log += fmt::format("parted {};", connection.value);
  }
  size_t moved() const { return server->thread_usage().connections; }
};

}  // namespace

TEST_CASE("Mailbox: the messages of a round arrive in order, with one call of the handler") {
  boost::asio::io_context writer;
  boost::asio::io_context reader;
  std::vector<std::vector<int>> batches;
  const auto mailbox =
      std::make_shared<Mailbox<int>>(writer, reader, [&](std::vector<int>& all) { batches.push_back(all); });
  mailbox->push(1);
  mailbox->flush();
  mailbox->send(2);
  mailbox->push(3);
  mailbox->push(4);
  writer.run();
  CHECK(reader.run() == 1);
  CHECK(batches == std::vector<std::vector<int>>{{1, 2, 3, 4}});

  mailbox->send(5);
  mailbox->close();
  reader.restart();
  reader.run();
  CHECK(batches.size() == 1);
}

TEST_CASE("Mailbox: nothing is lost or reordered between threads") {
  Loop loop;
  IoThreads threads(loop.io, 1);
  std::vector<int> sent(20'000);
  std::iota(sent.begin(), sent.end(), 0);
  std::vector<int> received;
  const auto mailbox = std::make_shared<Mailbox<int>>(threads.at(0), loop.io, [&](std::vector<int>& all) {
    received.insert(received.end(), all.begin(), all.end());
  });
  boost::asio::post(threads.at(0), [mailbox, sent] {
    for (const int number : sent) {
      mailbox->push(number);
      if (number % 7 == 0) mailbox->flush();
    }
  });
  loop.until([&] { return received.size() == sent.size(); });
  CHECK(received == sent);
}

TEST_CASE("Mailbox: another thread cannot overtake a message that the reader has sent to itself") {
  boost::asio::io_context loop(1);
  std::vector<int> received;
  const auto mailbox = std::make_shared<Mailbox<int>>(
      loop, loop, [&](std::vector<int>& all) { received.insert(received.end(), all.begin(), all.end()); });
  boost::asio::post(loop, [&] {
    mailbox->send(1);
    std::thread([&] { mailbox->send(2); }).join();
    mailbox->send(3);
  });
  loop.run();
  CHECK(received == std::vector<int>{1, 2, 3});
}

TEST_CASE("IoThreads: threads that a pending handler owns stop before the loop discards its handlers") {
  bool had_stopped = false;
  {
    boost::asio::io_context loop;
    std::shared_ptr<IoThreads> threads(new IoThreads(loop, 1), [&](const IoThreads* discarded) {
      had_stopped = discarded->lifetime().expired();
      delete discarded;
    });
    boost::asio::post(loop, [threads = std::move(threads)] {});
  }
  CHECK(had_stopped);
}

TEST_CASE("IoThreads: without threads the loop serves, and stop() runs what was posted before it") {
  boost::asio::io_context loop;
  CHECK(&IoThreads(loop).next() == &loop);
  IoThreads threads(loop, 2);
  CHECK(&threads.next() == &threads.at(0));
  CHECK(&threads.next() == &threads.at(1));
  std::thread::id ran_on = std::this_thread::get_id();
  boost::asio::post(threads.next(), [&] { ran_on = std::this_thread::get_id(); });
  threads.stop();
  CHECK(ran_on != std::this_thread::get_id());
  CHECK(threads.lifetime().expired());
}

TEST_CASE(
    "I/O threads: connections stay on the loop while there are few, and move with their next response") {
  ThreadedServer fixture(3);
  auto first = fixture.connect_with_session();
  auto second = fixture.connect_with_session();
  CHECK(fixture.moved() == 0);
  auto third = fixture.connect_with_session();
  CHECK(fixture.moved() == 1);

  const std::string stream = framed("before") + framed("cut by the move") + framed("after");
  fixture.write(first, stream.substr(0, 15));
  CHECK(fixture.read(first, 10) == framed("before"));
  CHECK(fixture.moved() == 2);
  fixture.write(first, stream.substr(15));
  CHECK(fixture.read(first, stream.size() - 10) == stream.substr(10));

  first.close();
  fixture.until([&] { return fixture.moved() == 1 && fixture.log.ends_with("end 1;"); });
}

TEST_CASE("I/O threads: small and large frames of many clients are answered in order") {
  ThreadedServer fixture;
  std::vector<Loop::Tcp::socket> clients;
  std::vector<std::string> streams(8);
  for (size_t i = 0; i < streams.size(); ++i) {
    clients.push_back(fixture.connect_with_session());
    for (int n = 0; n < 200; ++n) streams[i] += framed(fmt::format("{} {}", i, n));
    streams[i] += framed(std::string(300'000, static_cast<char>('a' + i))) + framed("last");
  }
  for (size_t i = 0; i < streams.size(); ++i) fixture.write(clients[i], streams[i]);
  for (size_t i = 0; i < streams.size(); ++i)
    CHECK((fixture.read(clients[i], streams[i].size()) == streams[i]));
  CHECK(fixture.moved() == 8);
}

TEST_CASE("a client that closes its side with its last request gets the response, on any thread") {
  ThreadedServer fixture(GENERATE(0, 100));
  auto client = fixture.connect_with_session();
  fixture.write(client, framed("last"));
  client.shutdown(boost::asio::socket_base::shutdown_send);
  CHECK(fixture.read_to_end(client) == framed("last"));
  fixture.until([&] { return fixture.log.ends_with("end 1;"); });
}

TEST_CASE("I/O threads: output is flushed before a close") {
  ThreadedServer fixture;
  auto client = fixture.connect_with_session();
  const std::string output(GENERATE(10, 8 << 20), 'l');
  fixture.server->send(ConnectionId{1}, output, false);
  fixture.server->send(ConnectionId{1}, "bye", true);
  fixture.server->send(ConnectionId{1}, "never", false);
  CHECK((fixture.read_to_end(client) == output + "bye"));
  fixture.until([&] { return fixture.log.ends_with("end 1;"); });
}

TEST_CASE("I/O threads: a client that reads no responses is not read either, until it does") {
  ClientServerOptions options;
  options.max_output_bytes = 1 << 20;
  ThreadedServer fixture(0, options);
  auto client = fixture.connect_with_session();
  const size_t backlog = 32 << 20;
  fixture.server->send(ConnectionId{1}, std::string(backlog, 'l'), false);
  fixture.write(client, framed("waits"));
  fixture.until([&] { return fixture.server->connections()[0].interest == 4; });
  CHECK(fixture.frames.size() == 1);
  CHECK(fixture.read(client, backlog + 9).ends_with(framed("waits")));
}

TEST_CASE("I/O threads: a client that does not read its events is closed") {
  ClientServerOptions options;
  options.max_event_bytes = 1 << 20;
  ThreadedServer fixture(0, options);
  auto client = fixture.connect_with_session();
  const std::string event(8 << 10, 'e');
  for (int i = 0; i < 10'000 && fixture.server->size() == 1; ++i) {
    fixture.server->send(ConnectionId{1}, event, false, event.size());
    fixture.settle();
  }
  CHECK(fixture.server->size() == 0);
}

TEST_CASE("I/O threads: the handler learns that a client was parted from") {
  ThreadedServer fixture;
  auto client = fixture.connect_with_session();
  fixture.server->send(ConnectionId{1}, "unread", false);
  CHECK_FALSE(fixture.server->part(ConnectionId{1}, false));
  CHECK(fixture.server->is_parting());
  CHECK(fixture.read_to_end(client) == "unread");
  fixture.until([&] { return fixture.log.ends_with("parted 1;end 1;"); });
  CHECK_FALSE(fixture.server->is_parting());
}

TEST_CASE("I/O threads: a server that shuts down waits for output that a stalled thread holds") {
  ThreadedServer fixture;
  auto client = fixture.connect_with_session();
  std::promise<void> stall;
  boost::asio::post(fixture.threads.at(0), [over = stall.get_future()] { over.wait(); });
  fixture.server->send(ConnectionId{1}, "last words", false);
  fixture.server->stop_accepting();
  fixture.settle();
  CHECK(fixture.server->output_bytes() > 0);
  stall.set_value();
  fixture.until([&] { return fixture.server->output_bytes() == 0; });
  fixture.server.reset();
  CHECK(fixture.read_to_end(client) == "last words");
}

}  // namespace paddock::net
