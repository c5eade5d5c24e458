#include "server/net/tls/tls_session.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/error.hpp>
#include <catch2/catch.hpp>
#include <random>

#include "server/net/detached_stream.h"
#include "server/net/tls/tls_context.h"
#include "tests/support/certs/certificates.h"
#include "tests/support/files/temporary_directory.h"

namespace paddock::net {
namespace {

// A client and a server whose encrypted bytes the test carries, in pieces of its choice.
class RelayedTls {
 public:
  explicit RelayedTls(const std::string& protocol) {
    const tests::Authority authority;
    tests::TemporaryDirectory directory;
    TlsOptions options;
    options.keys.location = directory.write("server.pem", authority.issue({{"CN", "server"}}).pem());
    options.trusted.location = directory.write("trusted.pem", authority.pem());
    options.peer_certificate = TlsOptions::PeerCertificate::ignored;
    options.protocols = {protocol};
    const auto context = TlsContext::load(options);
    REQUIRE(context.ok());
    connect(client_, client_relay_, SOCK_STREAM);
    connect(server_, server_relay_, SOCK_STREAM);
    client_.secure((*context)->get(), TlsSession::Side::client);
    server_.secure((*context)->get(), TlsSession::Side::server);
    for (int flight = 0; flight < 3; ++flight) {
      client_.tls()->shake_hands(error_);
      send_to_server(read_all(client_relay_));
      server_.tls()->shake_hands(error_);
      client_relay_.write_some(read_all(server_relay_), error_);
    }
    REQUIRE(server_.tls()->is_secured());
  }

  // From now on, each read of the relay returns what one system call of the server has sent. The handshake
  // needs a stream, because OpenSSL 3.5 reads the header of an unencrypted record by itself.
  void keep_write_boundaries() {
    DetachedStream server_end;
    connect(server_end, server_relay_, SOCK_SEQPACKET);
    REQUIRE(::dup2(server_end.descriptor(), server_.descriptor()) >= 0);
  }

  std::string record_of(std::string_view text) {
    client_.write_some(text, error_);
    return read_all(client_relay_);
  }
  void send_to_server(std::string_view bytes) { server_relay_.write_some(bytes, error_); }
  // As an edge-triggered poller reads: until the session says that it must wait for the socket.
  std::string read_on_server() {
    std::string text;
    do {
      text += read_all(server_);
    } while (!error_ && server_.tls()->read_awaits() == TlsSession::Awaits::nothing);
    return text;
  }
  // The server sends `text` to a client that reads only when the server's socket is full.
  std::string send_to_slow_client(std::string_view text, int& stalls) {
    std::string received;
    for (const size_t size = text.size(); received.size() < size;) {
      text.remove_prefix(server_.write_some(text, error_));
      REQUIRE((!error_ || error_ == boost::asio::error::would_block));
      stalls += error_ ? 1 : 0;
      received += read_on_client();
    }
    return received;
  }
  // The relay reads once, at most 64 KiB.
  std::string read_on_client() {
    client_relay_.write_some(read_all(server_relay_), error_);
    std::string received;
    for (std::string piece; !(piece = read_all(client_)).empty();) received += piece;
    return received;
  }
  std::string close_notify() {
    client_.tls()->say_goodbye();
    return read_all(client_relay_);
  }
  void disconnect() { server_relay_.close(); }
  DetachedStream& server() { return server_; }

 private:
  static void connect(DetachedStream& one, DetachedStream& other, int type) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, type | SOCK_NONBLOCK, 0, ends.data()) == 0);
    one = DetachedStream(ends[0], false, nullptr);
    other = DetachedStream(ends[1], false, nullptr);
  }
  std::string read_all(DetachedStream& stream) {
    std::string bytes(64 << 10, '\0');
    bytes.resize(stream.read_some(bytes, error_));
    return bytes;
  }

  DetachedStream client_;
  DetachedStream client_relay_;
  DetachedStream server_relay_;
  DetachedStream server_;
  DetachedStream::Error error_;
};

std::string counting_text(size_t size) {
  std::string text;
  for (int number = 0; text.size() < size; ++number) text += std::to_string(number);
  return text;
}

void set_send_buffer(const DetachedStream& stream, int bytes) {
  REQUIRE(::setsockopt(stream.descriptor(), SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes) == 0);
}

}  // namespace

TEST_CASE("TlsSession: no record stays unread, wherever the network splits the bytes") {
  RelayedTls tls(GENERATE("TLSv1.2", "TLSv1.3"));
  for (size_t cut = 1, size = 2; cut < size; ++cut) {
    std::string records;
    for (const char* text : {"one ", "two ", "three"}) records += tls.record_of(text);
    size = records.size();
    tls.send_to_server(records.substr(0, cut));
    std::string received = tls.read_on_server();
    tls.send_to_server(records.substr(cut));
    received += tls.read_on_server();
    INFO("split after byte " << cut);
    REQUIRE(received == "one two three");
  }
}

TEST_CASE("TlsSession: records of any size arrive whole in pieces of any size") {
  RelayedTls tls(GENERATE("TLSv1.2", "TLSv1.3"));
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  const auto any_size = [&] { return 1 + random() % (size_t{2} << (random() % 15)); };
  for (int round = 0; round < 100; ++round) {
    std::string sent;
    std::string records;
    for (char letter = 'a'; letter < 'g'; ++letter) {
      const std::string text(any_size(), letter);
      sent += text;
      records += tls.record_of(text);
    }
    std::string received;
    for (std::string_view rest = records; !rest.empty();) {
      const std::string_view piece = rest.substr(0, 2 * any_size());
      rest.remove_prefix(piece.size());
      tls.send_to_server(piece);
      received += tls.read_on_server();
    }
    REQUIRE(received == sent);
  }
}

TEST_CASE("TlsSession: a read that has emptied the socket is the last, and the end follows the data") {
  RelayedTls tls(GENERATE("TLSv1.2", "TLSv1.3"));
  const std::string text(GENERATE(size_t{10}, size_t{10'000}), 'x');
  tls.send_to_server(tls.record_of(text));
  tls.disconnect();
  CHECK(tls.read_on_server() == text);
  // A second read would have met the end of the stream.
  CHECK(tls.server().tls()->reason().empty());
  std::array<char, 1> space{};
  DetachedStream::Error error;
  CHECK(tls.server().read_some(space, error) == 0);
  CHECK(error == boost::asio::error::eof);
}

TEST_CASE("TlsSession: a close_notify that arrives with the data is noticed without further input") {
  RelayedTls tls(GENERATE("TLSv1.2", "TLSv1.3"));
  std::string records = tls.record_of("last");
  records += tls.close_notify();
  tls.send_to_server(records);
  CHECK(tls.read_on_server() == "last");
  CHECK(tls.server().tls()->reason() == "closed");
}

TEST_CASE("TlsSession: a full socket delays output, and a closed one is an error") {
  RelayedTls tls(GENERATE("TLSv1.2", "TLSv1.3"));
  set_send_buffer(tls.server(), 4096);
  const std::string text = counting_text(200'000);
  int stalls = 0;
  CHECK(tls.send_to_slow_client(text, stalls) == text);
  CHECK(stalls > 0);

  tls.disconnect();
  DetachedStream::Error error;
  CHECK(tls.server().write_some("more", error) == 0);
  CHECK(error == boost::asio::error::connection_aborted);
  CHECK(tls.server().tls()->reason() == "Broken pipe");
}

TEST_CASE("TlsSession: the records of a large response leave in one system call") {
  RelayedTls tls(GENERATE("TLSv1.2", "TLSv1.3"));
  tls.keep_write_boundaries();
  set_send_buffer(tls.server(), 100'000);
  const std::string body = counting_text(60'000);
  const std::array<std::string_view, 4> parts{"header", body, "stat", ""};
  const std::string response = "header" + body + "stat";
  DetachedStream::Error error;
  REQUIRE(tls.server().write_some(parts, error) == response.size());
  CHECK((tls.read_on_client() == response));
}

// A Unix socket does not report its queue as TCP does, so it is offered batches that do not fit.
TEST_CASE("TlsSession: a batch that the socket takes in part is completed by retries of any length") {
  RelayedTls tls(GENERATE("TLSv1.2", "TLSv1.3"));
  set_send_buffer(tls.server(), GENERATE(20'000, 45'000, 100'000));
  const std::string text = counting_text(2'000'000);
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must be repeatable
  std::string received;
  int stalls = 0;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view offered = rest.substr(0, (16 << 10) + random() % 200'000);
    DetachedStream::Error error;
    const size_t count = tls.server().write_some(offered, error);
    rest.remove_prefix(count);
    if (count < offered.size()) {
      REQUIRE(error == boost::asio::error::would_block);
      if (++stalls % 3 != 0) received += tls.read_on_client();
    } else if (rest.empty() || random() % 2 == 0) {
      // A complete write needs no further call to arrive.
      for (std::string piece; !(piece = tls.read_on_client()).empty();) received += piece;
      REQUIRE(received.size() == text.size() - rest.size());
    }
  }
  CHECK(stalls > 0);
  CHECK((received == text));

  tls.disconnect();
  DetachedStream::Error error;
  CHECK(tls.server().write_some(text, error) < text.size());
  CHECK(error == boost::asio::error::connection_aborted);
}

}  // namespace paddock::net
