#include "server/net/clients/backlog_watch.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "server_fixture.h"

namespace paddock::net {
namespace {

struct RateLimitedServer : ServerFixture {
  using ServerFixture::ServerFixture;
  static ClientServerOptions reading_ahead(size_t bytes) {
    ClientServerOptions options;
    options.read_ahead_bytes = bytes;
    options.io_threads_min_connections = 0;
    return options;
  }
  void on_unread_input(ConnectionId connection, bool is_unread) override { unread[connection] = is_unread; }
  bool is_rate_limited(ConnectionId connection) override { return throttled(connection); }
  void on_backlog(ConnectionId connection, bool heard, bool remains) override {
    reported.insert(connection);
    reports.emplace_back(!remains ? "ended" : heard ? "heard" : "silent");
  }
  void on_backlog_pings(ConnectionId, int32_t count) override { pings += count; }
  void await(const std::function<bool()>& happened) {
    until([&] {
      server->resume_throttled();
      return happened();
    });
  }
  void await_report(const std::string& wanted) {
    reports.clear();
    await([&] { return std::ranges::find(reports, wanted) != reports.end(); });
  }
  // Throttles the connection, and sends until the server reads no more. Returns the number of requests.
  size_t overflow(Tcp::socket& client, ConnectionId connection) {
    throttled_connections.insert(connection);
    const std::string request = framed(std::string(10'000, 'x'));
    size_t sent = 0;
    await([&] {
      for (boost::system::error_code error; !error;) {
        const std::string_view rest = std::string_view(request).substr(sent % request.size());
        sent += client.write_some(boost::asio::buffer(rest), error);
      }
      return unread[connection];
    });
    return sent / request.size();
  }

  std::vector<std::string> reports;
  std::set<ConnectionId> reported;
  std::map<ConnectionId, bool> unread;
  int32_t pings = 0;
};

}  // namespace

TEST_CASE("a rate-limited connection is read ahead, and its frames are delivered later in order") {
  RateLimitedServer fixture;
  auto client = fixture.connect_with_session();
  fixture.throttled_connections.insert(ConnectionId{1});
  std::string stream = framed("first");
  fixture.write(client, stream);
  fixture.await_report("silent");
  const std::string more = framed(std::string(50'000, 'x')) + framed("ping");
  for (int i = 0; i < 3; ++i) {
    fixture.write(client, more);
    stream += more;
    fixture.await_report("heard");
    fixture.await_report("silent");
  }
  CHECK(fixture.frames == std::vector<std::string>{"hello"});
  fixture.throttled_connections.clear();
  fixture.await_report("ended");
  CHECK(fixture.read(client, stream.size()) == stream);
}

TEST_CASE("each ping of a backlog is reported once, also if it arrives in pieces") {
  RateLimitedServer fixture;
  auto client = fixture.connect_with_session();
  fixture.throttled_connections.insert(ConnectionId{1});
  const auto pings_after = [&](const std::string& bytes) {
    fixture.write(client, bytes);
    fixture.await_report("heard");
    fixture.await_report("silent");
    return fixture.pings;
  };
  const std::string ping = framed(std::string("\xff\xff\xff\xfe\0\0\0\x0b", 8));
  CHECK(pings_after(framed(ping) + ping + ping.substr(0, 6)) == 1);
  CHECK(pings_after(ping.substr(6)) == 2);
  CHECK(pings_after(framed("no ping!")) == 2);
}

TEST_CASE("an unread client is heard only while its host acknowledges the output") {
  RateLimitedServer fixture(RateLimitedServer::reading_ahead(0), GENERATE(0U, 1U));
  auto client = fixture.connect_with_session();
  const ConnectionId id{1};
  const size_t requests = fixture.overflow(client, id);
  fixture.server->send(id, framed("pong"), false);
  CHECK(fixture.read(client, 8) == framed("pong"));
  for (int i = 0; i < 2; ++i) fixture.await_report("heard");

  // The kernel drops packets with a lower TTL. Unlike a filter on a TCP socket, this needs no privileges.
  const auto require_ttl = [&](int ttl) {
    REQUIRE(::setsockopt(client.native_handle(), IPPROTO_IP, IP_MINTTL, &ttl, sizeof ttl) == 0);
  };
  require_ttl(255);
  fixture.server->send(id, framed("pong"), false);
  fixture.await_report("silent");
  require_ttl(0);
  fixture.await_report("heard");

  fixture.echo = false;
  fixture.throttled_connections.clear();
  fixture.await([&] { return fixture.frames.size() > requests && !fixture.unread[id]; });
}

TEST_CASE("a large backlog leaves room to read a small one ahead") {
  RateLimitedServer fixture(RateLimitedServer::reading_ahead(2 << 20), GENERATE(0U, 1U));
  auto large = fixture.connect_with_session();
  auto small = fixture.connect_with_session();
  fixture.overflow(large, ConnectionId{1});
  fixture.throttled_connections.insert(ConnectionId{2});
  // If the connection waits already, the read-ahead finds an I/O thread's window full, and widens it.
  if (GENERATE(false, true)) {
    fixture.write(small, framed("first"));
    fixture.await([&] { return fixture.reported.contains(ConnectionId{2}); });
  }
  for (int i = 0; i < 9; ++i) fixture.write(small, framed(std::string(10'000, 'x')));
  fixture.write(small, framed(std::string("\xff\xff\xff\xfe\0\0\0\x0b", 8)));
  fixture.await([&] { return fixture.pings == 1 && !fixture.unread[ConnectionId{2}]; });
}

}  // namespace paddock::net
