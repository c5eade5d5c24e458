// A forked child uses the asynchronous client of its parent.
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <cstdlib>
#include <optional>

#include "client/client_async.h"
#include "fake_server.h"

namespace paddock::client {

TEST_CASE("a forked child sends nothing on the session of its parent") {
  boost::asio::io_context io, server_io;
  FakeServer server(server_io, [](OpCode, std::string_view) { return Answer{}; });
  Client zk(io.get_executor(), {{server.address()}, ""});
  const auto sync = [&] {
    std::optional<ErrorCode> err;
    zk.sync("/", [&](const Outcome<Nothing>& synced) { err = synced.err; });
    run_until(io, [&] {
      server_io.poll();
      return err.has_value();
    });
    return err;
  };
  REQUIRE(sync() == ErrorCode::ok);
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(60);
    io.notify_fork(boost::asio::io_context::fork_child);
    std::optional<ErrorCode> err;
    zk.remove("/lock", -1, [&](const Outcome<Nothing>& removed) { err = removed.err; });
    while (!err) io.run_one();
    const bool explained = zk.last_error().find("fork()") != std::string::npos;
    std::_Exit(err != ErrorCode::ok && zk.ended() && explained ? 0 : 1);
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
  CHECK(sync() == ErrorCode::ok);
  CHECK(server.handshakes() == 1);
  CHECK(std::ranges::count(server.seen(), OpCode::remove) == 0);
}

TEST_CASE("a forked child that destroys the client leaves its parent's connection working") {
  boost::asio::io_context io, server_io;
  FakeServer server(server_io, [](OpCode, std::string_view) { return Answer{}; });
  std::optional<Client> zk(std::in_place, io.get_executor(), ConnectString{{server.address()}, ""});
  const auto sync = [&] {
    std::optional<ErrorCode> err;
    zk->sync("/", [&](const Outcome<Nothing>& synced) { err = synced.err; });
    run_until(io, [&] {
      server_io.poll();
      return err.has_value();
    });
    return err;
  };
  REQUIRE(sync() == ErrorCode::ok);
  const pid_t child = ::fork();
  if (child == 0) {
    zk.reset();
    std::_Exit(0);
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
  CHECK(sync() == ErrorCode::ok);
  CHECK(server.handshakes() == 1);
}

}  // namespace paddock::client
