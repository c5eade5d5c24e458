#include "protocol/http/client.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <catch2/catch.hpp>

namespace paddock::http {
namespace {

using boost::asio::ip::tcp;

// A client that is connected to a socket of the test.
struct ClientPair {
  explicit ClientPair(uint64_t max_body_bytes = 100) : client(Client::make(io, max_body_bytes)) {
    tcp::acceptor acceptor(io, {boost::asio::ip::address_v4::loopback(), 0});
    client->connect("127.0.0.1", acceptor.local_endpoint().port(), record());
    REQUIRE_FALSE(finish());
    acceptor.accept(server);
  }

  Client::Done record() {
    return [this](const Client::Error& result) { error = result; };
  }
  Client::Error finish() {
    io.restart();
    io.run();
    return error;
  }
  void respond(const std::string& bytes) { boost::asio::write(server, boost::asio::buffer(bytes)); }
  Client::Error receive() {
    client->receive(record());
    return finish();
  }

  boost::asio::io_context io;
  tcp::socket server{io};
  std::shared_ptr<Client> client;
  Client::Error error;
};

TEST_CASE("a response is complete only if its framing says so") {
  const auto [rest, is_complete] = GENERATE(table<std::string, bool>({
      {"Content-Length: 2\r\n\r\nxy", true},
      {"Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n1\r\ny\r\n0\r\n\r\n", true},
      {"\r\nxy", true},
      {"Content-Length: 3\r\n\r\nxy", false},
      {"Transfer-Encoding: chunked\r\n\r\n2\r\nxy\r\n", false},
      {"Content-Le", false},
      {"Content-Length: 101\r\n\r\n" + std::string(101, 'x'), false},
      {"\r\n" + std::string(101, 'x'), false},
  }));
  ClientPair pair;
  pair.respond("HTTP/1.1 200 OK\r\n" + rest);
  pair.server.close();
  // NOLINTNEXTLINE(bugprone-unused-return-value): the error stays in `pair`
  while (!pair.error && !pair.client->is_done()) pair.receive();
  CHECK(pair.error.failed() == !is_complete);
  if (is_complete) CHECK(pair.client->take_body() == "xy");
}

TEST_CASE("a body is handed over as it arrives") {
  ClientPair pair(UINT64_MAX);
  pair.respond("HTTP/1.1 200 OK\r\nlast_zxid: 0x7\r\nContent-Length: 1000000000000\r\n\r\n");
  while (!pair.client->has_head()) REQUIRE_FALSE(pair.receive());
  CHECK(pair.client->status() == 200);
  CHECK(pair.client->header("LAST_ZXID") == "0x7");
  for (const std::string piece : {"a", "b"}) {
    pair.respond(piece);
    REQUIRE_FALSE(pair.receive());
    CHECK(pair.client->take_body() == piece);
  }
}

TEST_CASE("no handler is called after close()") {
  ClientPair pair;
  pair.client->receive(pair.record());
  pair.client->close();
  CHECK_FALSE(pair.finish());
}

}  // namespace
}  // namespace paddock::http
