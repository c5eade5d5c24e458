#include "server/net/tls/tls_session.h"

#include <sys/socket.h>

#include <array>
#include <catch2/catch.hpp>

#include "server/net/detached_stream.h"
#include "server/net/tls/tls_context.h"
#include "tests/certs/certificates.h"
#include "tests/files/temporary_directory.h"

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
    connect(client_, client_relay_);
    connect(server_, server_relay_);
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

 private:
  static void connect(DetachedStream& one, DetachedStream& other) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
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

}  // namespace paddock::net
