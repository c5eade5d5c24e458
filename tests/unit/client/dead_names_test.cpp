// Servers whose names nobody answers for, in a client's list.
#include <catch2/catch.hpp>
#include <chrono>
#include <memory>
#include <optional>

#include "client/blocking_client.h"
#include "client/client.h"
#include "fake_server.h"
#include "tests/support/names/names.h"

namespace paddock::client {
namespace {

using Clock = std::chrono::steady_clock;

Answer nothing(OpCode, std::string_view) {
  return {};
}

}  // namespace

TEST_CASE("a client does not wait for names that hang when there are other servers") {
  const tests::Silence silence;
  boost::asio::io_context io;
  FakeServer server(io, nothing);
  ClientOptions options;
  options.connect_timeout_ms = 1000 * 60 * 60;
  const Client client(io.get_executor(), {{{"one.dead", 1}, {"other.dead", 1}, server.address()}, ""},
                      options);
  run_until(io, [&] { return client.state() == SessionState::connected; });
}

TEST_CASE("a name that is answered late is of use the next time") {
  tests::Silence silence;
  boost::asio::io_context io;
  FakeServer server(io, nothing);
  const Client client(io.get_executor(), {{{"slow.dead", server.address().port}}, ""});
  run_until(io, [&] { return !client.last_error().empty(); });
  CHECK(client.last_error() == "slow.dead:" + std::to_string(server.address().port) + ": DNS lookup pending");
  silence.end_with_answers();
  run_until(io, [&] { return client.state() == SessionState::connected; });
  CHECK(tests::times_asked("slow.dead") == 1);
}

TEST_CASE("a client that goes does not wait for a name, nor does its loop") {
  const tests::Silence silence;
  boost::asio::io_context io;
  {
    const Client client(io.get_executor(), {{{"gone.dead", 1}}, ""});
    io.run_for(std::chrono::milliseconds(1));
  }
  io.run();
  const BlockingClient blocking({{{"gone.dead", 1}}, ""});
}

}  // namespace paddock::client
