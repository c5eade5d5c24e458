// The server beside a client that behaves as it likes.
#include "server/http/http_server.h"

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <catch2/catch.hpp>
#include <future>
#include <memory>
#include <stdexcept>
#include <vector>

using namespace paddock;

namespace {

using boost::asio::ip::tcp;

struct Served {
  explicit Served(http::Handler handler, int64_t idle_ms = 30000) {
    http::HttpPort wanted;
    wanted.address = "127.0.0.1";
    wanted.idle_ms = idle_ms;
    wanted.upload_paths = {"/upload"};
    server->listen(wanted, std::move(handler), [this](const Result<uint16_t>& opened) { port = *opened; });
    server->start();
  }

  tcp::socket connect() {
    tcp::socket socket(io);
    socket.connect({boost::asio::ip::make_address("127.0.0.1"), port});
    return socket;
  }
  // All that comes until the server closes.
  std::string ask(const std::string& text) {
    tcp::socket socket = connect();
    boost::asio::write(socket, boost::asio::buffer(text));
    return rest_of(socket);
  }
  static std::string rest_of(tcp::socket& socket) {
    std::string answer;
    boost::system::error_code end;
    boost::asio::read(socket, boost::asio::dynamic_buffer(answer), end);
    return answer;
  }

  uint16_t port = 0;
  std::unique_ptr<http::HttpServer> server = std::make_unique<http::HttpServer>();
  boost::asio::io_context io;
};

void echo(const http::Request& request, const http::Reply& reply) {
  reply([text = request.method + " " + request.target.path + " " + request.body] {
    return http::Response{200, "text/plain", text};
  });
}

std::string request(const std::string& line, const std::string& more = "", const std::string& body = "") {
  return line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + more + "\r\n" + body;
}

}  // namespace

TEST_CASE("a request is answered, and a connection takes several") {
  Served served(echo);
  CHECK(served.ask(request("GET /a?b=c")).ends_with("\r\n\r\nGET /a "));
  CHECK(served.ask(request("POST /a", "Content-Length: 2\r\n", "xy")).ends_with("\r\n\r\nPOST /a xy"));
  const std::string kept = "GET /1 HTTP/1.1\r\nHost: localhost\r\n\r\n";
  const std::string both = served.ask(kept + request("GET /2"));
  CHECK(both.find("GET /1 ") != std::string::npos);
  CHECK(both.ends_with("GET /2 "));
}

TEST_CASE("the handler of a held request learns that its client has gone") {
  std::promise<void> held, abandoned;
  Served served([&](const http::Request& asked, const http::Reply&) {
    asked.hold([&] { abandoned.set_value(); });
    held.set_value();
  });
  tcp::socket socket = served.connect();
  boost::asio::write(socket, boost::asio::buffer(request("GET /")));
  held.get_future().wait();
  socket.close();
  CHECK(abandoned.get_future().wait_for(std::chrono::minutes(1)) == std::future_status::ready);
}

TEST_CASE("a shared body counts once, however many clients have not taken it") {
  const auto body = std::make_shared<const std::string>(http::HttpServer::kMostPendingBytes / 2 + 1, 'x');
  Served served([&](const http::Request&, const http::Reply& reply) {
    reply([&] { return http::Response{200, "text/plain", "", {}, {}, body}; });
  });
  std::vector<tcp::socket> sockets;
  for (int i = 0; i < 3; ++i) {
    tcp::socket& socket = sockets.emplace_back(served.connect());
    boost::asio::write(socket, boost::asio::buffer(request("GET /")));
    std::string status(12, ' ');
    boost::asio::read(socket, boost::asio::buffer(status));
    CHECK(status == "HTTP/1.1 200");
  }
}

TEST_CASE("a large response waits for the memory of a stalled reader, and a short one passes") {
  constexpr size_t kBytes = http::HttpServer::kMostPendingBytes / 2 + 1;
  std::atomic<int> built = 0;
  Served served([&](const http::Request& asked, const http::Reply& reply) {
    if (asked.target.path == "/short") return echo(asked, reply);
    if (asked.target.parameter("index")) asked.hold([] {});
    reply([&, end = asked.target.parameter("index") ? "held" : "direct"] {
      ++built;
      return http::Response{200, "text/plain", std::string(kBytes, 'x') + end};
    });
  }, 600'000);
  const auto send = [&](const std::string& line) {
    tcp::socket socket = served.connect();
    boost::asio::write(socket, boost::asio::buffer(request(line)));
    return socket;
  };
  tcp::socket stalled = send("GET /large");
  stalled.wait(tcp::socket::wait_read);

  SECTION("before it is built, if its size is known") {
    tcp::socket waiting = send("POST /large");
    CHECK(served.ask(request("GET /short")).ends_with("GET /short "));
    stalled.close();
    CHECK(Served::rest_of(waiting).size() > kBytes);
    CHECK(built == 2);
  }
  SECTION("and is built again otherwise, without a second long poll") {
    CHECK(served.ask(request("GET /other?index=1")).ends_with("xdirect"));
    CHECK(built == 3);
    CHECK(Served::rest_of(stalled).size() < kBytes);
  }
}

TEST_CASE("HEAD is told how long the answer is, and not the answer") {
  Served served(echo);
  const std::string answer = served.ask(request("HEAD /abc"));
  CHECK(answer.find("Content-Length: 10\r\n") != std::string::npos);
  CHECK(answer.ends_with("\r\n\r\n"));
}

TEST_CASE("what is no request, or too large, is refused with the reason") {
  Served served(echo);
  const auto status = [&](const std::string& text) { return served.ask(text).substr(0, 12); };
  CHECK(status("nonsense\r\n\r\n") == "HTTP/1.1 400");
  CHECK(status("GET /a HTTP/1.1\r\nConnection: close\r\n\r\n") == "HTTP/1.1 400");
  CHECK(status(request("GET /%zz")) == "HTTP/1.1 400");
  CHECK(status(request("GET /a", "X: " + std::string(http::HttpServer::kMostHeaderBytes, 'x') + "\r\n")) ==
        "HTTP/1.1 431");
  CHECK(status(request("POST /a", "Content-Length: 99999999\r\n")) == "HTTP/1.1 413");
  CHECK(status(request("TRACE /a")) == "HTTP/1.1 403");
}

TEST_CASE("over the loopback a name that is not this machine's is refused, and so is another site's page") {
  Served served(echo);
  const std::string other = "GET / HTTP/1.1\r\nHost: evil.example\r\nConnection: close\r\n\r\n";
  CHECK(served.ask(other).starts_with("HTTP/1.1 403"));
  CHECK(served.ask(request("GET /", "Sec-Fetch-Site: cross-site\r\n")).starts_with("HTTP/1.1 403"));
  CHECK(served.ask(request("GET /", "Sec-Fetch-Site: none\r\n")).starts_with("HTTP/1.1 200"));
  // A link to the first page may stand anywhere; a frame with it may not.
  const std::string followed = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: ";
  CHECK(served.ask(request("GET /", followed + "document\r\n")).starts_with("HTTP/1.1 200"));
  CHECK(served.ask(request("GET /", followed + "iframe\r\n")).starts_with("HTTP/1.1 403"));
  CHECK(served.ask(request("GET /commands/srst", followed + "document\r\n")).starts_with("HTTP/1.1 403"));
}

TEST_CASE("who says nothing, or does not go on, is hung up on") {
  Served served(echo, 50);
  for (const char* begun : {"", "GET / HTT"}) {
    INFO(begun);
    CHECK(served.ask(begun).empty());
  }
}

TEST_CASE("who keeps connections open gives way to one that asks") {
  Served served(echo);
  std::vector<tcp::socket> idle;
  for (size_t i = 0; i < 2 * http::HttpServer::kMostConnections; ++i) idle.push_back(served.connect());
  CHECK(served.ask(request("GET /a")).starts_with("HTTP/1.1 200"));
  CHECK(Served::rest_of(idle.front()).empty());
}

TEST_CASE("a long answer that nobody reads holds up no other") {
  const std::string long_text(size_t{32} << 20, 'x');
  Served served([&](const http::Request& asked, const http::Reply& reply) {
    const bool is_long = asked.target.path == "/long";
    reply([&long_text, is_long] { return http::Response{200, "text/plain", is_long ? long_text : "short"}; });
  });
  std::vector<tcp::socket> slow;
  for (int i = 0; i < 2; ++i) {
    slow.push_back(served.connect());
    boost::asio::write(slow.back(), boost::asio::buffer(request("GET /long")));
  }
  CHECK(served.ask(request("GET /short")).ends_with("short"));
  CHECK(Served::rest_of(slow.front()).size() > long_text.size());
  CHECK(served.ask(request("GET /long")).starts_with("HTTP/1.1 200"));
}

TEST_CASE("an answer that takes many writes arrives whole and in order") {
  std::string numbers;
  for (int i = 0; numbers.size() < (size_t{16} << 20); ++i) numbers += std::to_string(i) + " ";
  Served served([&](const http::Request&, const http::Reply& reply) {
    reply([&numbers] { return http::Response{200, "text/plain", numbers}; });
  });
  const std::string answer = served.ask(request("GET /"));
  const bool is_whole = answer.substr(answer.find("\r\n\r\n") + 4) == numbers;  // too long to be printed
  CHECK(is_whole);
}

TEST_CASE("an answer comes piece by piece, in chunks or up to the end of the connection") {
  Served served([](const http::Request& asked, const http::Reply& reply) {
    const bool breaks = asked.target.path == "/broken";
    reply([breaks] {
      http::Response answer{200, "text/plain", ""};
      answer.pieces = [breaks,
                       at = std::make_shared<int>(0)](const std::function<void(http::Chunk)>& deliver) {
        ++*at;
        if (*at == 2 && breaks) return deliver({"", true, true});
        deliver({std::string(static_cast<size_t>(*at), 'x'), *at == 3});
      };
      return answer;
    });
  });
  CHECK(served.ask(request("GET /")).ends_with("\r\n\r\n1\r\nx\r\n2\r\nxx\r\n3\r\nxxx\r\n0\r\n\r\n"));
  CHECK(served.ask("GET / HTTP/1.0\r\n\r\n").ends_with("\r\n\r\nxxxxxx"));
  CHECK(served.ask(request("GET /broken")).ends_with("1\r\nx\r\n"));
}

TEST_CASE("an answer that cannot be made costs nobody else anything") {
  Served served([](const http::Request&, const http::Reply& reply) {
    reply([]() -> http::Response { throw std::runtime_error("no room"); });
  });
  CHECK(served.ask(request("GET /")).starts_with("HTTP/1.1 500"));
  CHECK(served.ask(request("GET /")).ends_with("no room\n"));
}

TEST_CASE("a reply that comes behind the server's end is lost, and does no harm") {
  http::Reply late;
  std::promise<void> asked;
  Served served([&](const http::Request&, const http::Reply& reply) {
    late = reply;
    asked.set_value();
  });
  tcp::socket socket = served.connect();
  boost::asio::write(socket, boost::asio::buffer(request("GET /")));
  asked.get_future().wait();
  served.server.reset();
  late([] { return http::Response(); });
  CHECK(Served::rest_of(socket).empty());
}

TEST_CASE("a port that is taken is told, and opened once it is free") {
  boost::asio::io_context io;
  tcp::acceptor taken(io, {boost::asio::ip::make_address("127.0.0.1"), 0});
  std::promise<bool> first;
  std::promise<bool> second;
  http::HttpServer server;
  http::HttpPort wanted;
  wanted.address = "127.0.0.1";
  wanted.port = taken.local_endpoint().port();
  int told = 0;
  server.listen(wanted, echo, [&](const Result<uint16_t>& opened) {
    (told++ == 0 ? first : second).set_value(opened.ok());
  });
  CHECK_FALSE(first.get_future().get());
  server.start();
  taken.close();
  CHECK(second.get_future().get());
}

namespace {

// Takes an upload to its end, and tells how long it was and whether it broke off.
struct Uploading : std::enable_shared_from_this<Uploading> {
  explicit Uploading(http::Chunks given, http::Reply answer)
      : pieces(std::move(given)), reply(std::move(answer)) {}
  void go_on() {
    pieces([self = shared_from_this()](const http::Chunk& piece) {
      self->bytes += piece.bytes.size();
      self->longest = std::max(self->longest, piece.bytes.size());
      if (!piece.last) return self->go_on();
      self->reply([self] {
        return http::Response{200, "", fmt::format("{} {}", self->bytes, self->longest < (1 << 20))};
      });
    });
  }
  http::Chunks pieces;
  http::Reply reply;
  size_t bytes = 0;
  size_t longest = 0;
};

void take_upload(const http::Request& request, const http::Reply& reply) {
  if (!request.upload) return reply([] { return http::Response{200, "", "no upload"}; });
  if (request.target.parameter("refused"))
    return reply([] { return http::Response{403, "text/plain", "not you"}; });
  std::make_shared<Uploading>(request.upload, reply)->go_on();
}

}  // namespace

TEST_CASE("an upload may be longer than any other body, and comes piece by piece") {
  Served served(take_upload);
  const std::string body(5 << 20, 'x');
  const std::string length = fmt::format("Content-Length: {}\r\n", body.size());
  CHECK(served.ask(request("POST /upload?a=b", length, body)).ends_with("5242880 true"));
  CHECK(served.ask(request("POST /upload")).ends_with("0 true"));
  const std::string chunked = "5\r\n12345\r\n3\r\n678\r\n0\r\n\r\n";
  CHECK(served.ask(request("POST /upload", "Transfer-Encoding: chunked\r\n", chunked)).ends_with("8 true"));
  CHECK(served.ask(request("POST /other", length, body)).starts_with("HTTP/1.1 413"));
  CHECK(served.ask(request("POST /other", "Content-Length: 1\r\n", "1")).ends_with("no upload"));
}

TEST_CASE("an upload that comes to a standstill is given up, and whoever takes it hears so") {
  std::promise<http::Chunk> last;
  Served served(
      [&](const http::Request& request, const http::Reply&) {
        request.upload([&last, upload = request.upload](const http::Chunk&) {
          upload([&last](const http::Chunk& piece) { last.set_value(piece); });
        });
      },
      1000);  // the request must be written within that time, on a busy machine too
  tcp::socket socket = served.connect();
  boost::asio::write(socket, boost::asio::buffer(request("POST /upload", "Content-Length: 9\r\n", "begun")));
  const http::Chunk piece = last.get_future().get();
  CHECK(piece.broken);
  CHECK(piece.last);
}

TEST_CASE("a client that waits for the word sends its upload then, or never") {
  Served served(take_upload);
  tcp::socket socket = served.connect();
  const std::string waits = "Expect: 100-continue\r\nContent-Length: 3\r\n";
  boost::asio::write(socket, boost::asio::buffer(request("POST /upload", waits)));
  std::string word;
  boost::asio::read_until(socket, boost::asio::dynamic_buffer(word), "\r\n\r\n");
  CHECK(word == "HTTP/1.1 100 Continue\r\n\r\n");
  boost::asio::write(socket, boost::asio::buffer(std::string("abc")));
  CHECK(Served::rest_of(socket).ends_with("3 true"));
  CHECK(served.ask(request("POST /upload?refused", waits)).starts_with("HTTP/1.1 403"));
}

TEST_CASE("every method reaches the handler with its body, however that is framed") {
  Served served(echo);
  for (const std::string method : {"GET", "PUT", "DELETE", "OPTIONS"}) {
    CHECK(served.ask(request(method + " /a", "Content-Length: 2\r\n", "xy")).ends_with(method + " /a xy"));
    const std::string chunks = "1\r\nx\r\n1\r\ny\r\n0\r\nHost: trailer.example\r\n\r\n";
    CHECK(served.ask(request(method + " /a", "Transfer-Encoding: chunked\r\n", chunks))
              .ends_with(method + " /a xy"));
  }
  tcp::socket socket = served.connect();
  boost::asio::write(socket,
                     boost::asio::buffer(request("PUT /a", "Expect: 100-continue\r\nContent-Length: 1\r\n")));
  std::string invitation;
  boost::asio::read_until(socket, boost::asio::dynamic_buffer(invitation), "\r\n\r\n");
  CHECK(invitation == "HTTP/1.1 100 Continue\r\n\r\n");
  boost::asio::write(socket, boost::asio::buffer(std::string("z")));
  CHECK(Served::rest_of(socket).ends_with("PUT /a z"));
}

TEST_CASE("a chunked body above the limit is refused") {
  Served served(echo);
  const size_t size = http::HttpServer::kMostBodyBytes + 1;
  const std::string body = fmt::format("{:x}\r\n{}\r\n0\r\n\r\n", size, std::string(size, 'x'));
  CHECK(served.ask(request("PUT /a", "Transfer-Encoding: chunked\r\n", body)).starts_with("HTTP/1.1 413"));
}

TEST_CASE("a client that has closed its sending side gets the responses to its complete requests") {
  Served served(echo);
  const std::string kept = "GET /1 HTTP/1.1\r\nHost: localhost\r\n\r\n";
  tcp::socket socket = served.connect();
  boost::asio::write(
      socket, boost::asio::buffer(kept + kept + request("PUT /2", "Content-Length: 9\r\n", "begun")));
  socket.shutdown(tcp::socket::shutdown_send);
  const std::string responses = Served::rest_of(socket);
  CHECK(responses.find("GET /1 HTTP/1.1 200") != std::string::npos);
  CHECK(responses.ends_with("GET /1 "));
}

TEST_CASE("an upload whose client stops sending is broken, and the handler can still respond") {
  Served served(take_upload);
  tcp::socket socket = served.connect();
  boost::asio::write(socket, boost::asio::buffer(request("POST /upload", "Content-Length: 9\r\n", "begun")));
  socket.shutdown(tcp::socket::shutdown_send);
  CHECK(Served::rest_of(socket).ends_with("5 true"));
}

TEST_CASE("HTTP/1.0 is answered in kind, and keeps its connection only on request") {
  Served served(echo);
  const std::string responses =
      served.ask("GET /1 HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /2 HTTP/1.0\r\n\r\n");
  CHECK(responses.find("Connection: keep-alive\r\n\r\nGET /1 HTTP/1.0 200") != std::string::npos);
  CHECK(responses.ends_with("GET /2 "));
}

TEST_CASE("held requests keep their connections when the server is full, and are all answered") {
  std::vector<http::Reply> held;  // on the server's thread
  std::promise<void> is_full;
  Served served([&](const http::Request& asked, const http::Reply& reply) {
    asked.hold([] {});
    held.push_back(reply);
    if (held.size() == http::HttpServer::kMostConnections) is_full.set_value();
  });
  std::vector<tcp::socket> sockets;
  while (sockets.size() < http::HttpServer::kMostConnections)
    boost::asio::write(sockets.emplace_back(served.connect()), boost::asio::buffer(request("GET /")));
  is_full.get_future().wait();
  CHECK(served.ask("").empty());
  for (const http::Reply& reply : held) reply([] { return http::Response{200, "", "changed"}; });
  for (tcp::socket& socket : sockets) CHECK(Served::rest_of(socket).ends_with("changed"));
}
