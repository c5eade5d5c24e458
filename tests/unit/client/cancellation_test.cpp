// Asio's cancellation of the client's operations.
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <catch2/catch.hpp>
#include <optional>

#include "client/changes.h"
#include "client/helpers.h"
#include "client/pipelined_reads.h"
#include "fake_server.h"

namespace paddock::client {
namespace {

using boost::asio::cancellation_type;

// The server answers nothing unless the test gives it a script.
struct Cancelling {
  explicit Cancelling(FakeServer::Script script = [](OpCode,
                                                     std::string_view) { return Answer{.silent = true}; })
      : server(io, std::move(script)) {}

  template <class T>
  auto into(std::optional<Outcome<T>>& result) {
    return boost::asio::bind_cancellation_slot(signal.slot(), [&result](Outcome<T> outcome) {
      CHECK(!result);
      result = std::move(outcome);
    });
  }
  bool has_seen(OpCode type) const { return std::ranges::count(server.seen(), type) > 0; }

  boost::asio::io_context io;
  FakeServer server;
  boost::asio::cancellation_signal signal;
  ClientPtr zk = std::make_shared<AsyncClient>(io.get_executor(), ConnectString{{server.address()}, ""});
};

}  // namespace

TEST_CASE("a cancelled request that was not sent is never sent") {
  Cancelling test([](OpCode, std::string_view) { return Answer{}; });
  std::optional<Outcome<Nothing>> removed, synced;
  test.zk->async_remove("/a", -1, test.into(removed));
  test.signal.emit(
      GENERATE(cancellation_type::terminal, cancellation_type::partial, cancellation_type::total));
  run_until(test.io, [&] { return removed.has_value(); });
  CHECK(removed->cancelled());
  CHECK(!test.signal.slot().has_handler());
  test.zk->async_sync("/", test.into(synced));
  run_until(test.io, [&] { return synced.has_value(); });
  CHECK(synced->err == ErrorCode::ok);
  CHECK(!test.has_seen(OpCode::remove));
}

TEST_CASE("a request that was sent ignores a total cancellation and ends once with a terminal one") {
  Cancelling test;
  std::optional<Outcome<Nothing>> removed;
  test.zk->async_remove("/a", -1, test.into(removed));
  run_until(test.io, [&] { return test.has_seen(OpCode::remove); });
  test.signal.emit(cancellation_type::total);
  test.io.poll();
  CHECK(!removed);
  test.signal.emit(cancellation_type::terminal);
  run_until(test.io, [&] { return removed.has_value(); });
  CHECK(removed->cancelled());
  test.server.drop_connections();
  run_until(test.io, [&] { return test.server.handshakes() == 2; });
}

TEST_CASE("a change stream can wait again after a cancellation") {
  Cancelling test;
  ChangeStream stream = test.zk->changes("/a", {});
  for (int round = 0; round < 2; ++round) {
    std::optional<Outcome<ChangeSet>> changes;
    stream.async_next(test.into(changes));
    test.signal.emit(cancellation_type::total);
    run_until(test.io, [&] { return changes.has_value(); });
    CHECK(changes->cancelled());
  }
}

TEST_CASE("a coroutine that does not throw on cancellation gets a cancelled outcome") {
  Cancelling test;
  std::optional<bool> cancelled;
  const auto read = [&]() -> Async<void> {
    co_await boost::asio::this_coro::throw_if_cancelled(false);
    const std::vector<std::string> paths(1, "/a");
    const ReadResults<NodeData> nodes = co_await get_each(test.zk, paths);
    cancelled = nodes.cancelled();
  };
  boost::asio::co_spawn(test.io, read(),
                        boost::asio::bind_cancellation_slot(test.signal.slot(), boost::asio::detached));
  run_until(test.io, [&] { return test.has_seen(OpCode::get_data); });
  test.signal.emit(cancellation_type::terminal);
  run_until(test.io, [&] { return cancelled.has_value(); });
  CHECK(cancelled == true);
}

TEST_CASE("a protected node is deleted if its creation is cancelled") {
  Cancelling test([&test](OpCode type, std::string_view) -> Answer {
    if (type != OpCode::create2) return {};
    test.signal.emit(cancellation_type::terminal);
    return {.body = jute::encoded(Create2Response{"/a/guid", Stat()})};
  });
  const LastWords last_words{test.io, test.zk};
  ProtectedNode node;
  node.directory = "/a";
  node.prefix = "guid";
  boost::asio::co_spawn(test.io, create_protected(test.zk, node),
                        boost::asio::bind_cancellation_slot(test.signal.slot(), boost::asio::detached));
  run_until(test.io, [&] { return test.has_seen(OpCode::remove); });
}

}  // namespace paddock::client
