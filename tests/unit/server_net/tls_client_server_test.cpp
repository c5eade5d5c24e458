#include <catch2/catch.hpp>
#include <csignal>
#include <future>
#include <list>
#include <thread>

#include "server/net/clients/client_server.h"
#include "server/net/tls/tls_accept.h"
#include "server/net/tls/tls_session.h"
#include "server_fixture.h"
#include "tests/support/certs/certificates.h"
#include "tests/support/files/temporary_directory.h"

using namespace paddock;
using namespace paddock::net;
using paddock::tests::Authority;
using paddock::tests::Issued;
using paddock::tests::TemporaryDirectory;

namespace {

using Tcp = boost::asio::ip::tcp;
using PeerCertificate = TlsOptions::PeerCertificate;

// As the server's process does: OpenSSL writes to sockets that the other side has closed.
[[maybe_unused]] const auto kNoSigpipe = std::signal(SIGPIPE, SIG_IGN);

// Authorities are costly enough to be made once.
struct Files {
  Authority authority;
  Authority stranger{"Stranger CA"};
  Issued client = authority.issue({{"O", "Clients"}, {"CN", "bob"}}, "IP:127.0.0.1");
  Issued elsewhere = authority.issue({{"CN", "eve"}}, "IP:10.9.8.7,DNS:localhost");
  Issued forged = stranger.issue({{"CN", "bob"}}, "IP:127.0.0.1");
};

const Files& files() {
  static const Files files;
  return files;
}

// A client by hand: OpenSSL over a socket that does not block, driven by the fixture's loop.
class TlsClient {
 public:
  TlsClient(ServerFixture& fixture, uint16_t port, const Issued* own, int newest = TLS1_3_VERSION,
            std::string_view alpn = {})
      : fixture_(fixture), context_(SSL_CTX_new(TLS_client_method())), socket_(fixture.io) {
    SSL_CTX_set_max_proto_version(context_.get(), newest);
    SSL_CTX_set_alpn_protos(context_.get(), reinterpret_cast<const unsigned char*>(alpn.data()),
                            static_cast<unsigned>(alpn.size()));
    if (own != nullptr) {
      SSL_CTX_use_certificate(context_.get(), own->certificate.get());
      SSL_CTX_use_PrivateKey(context_.get(), own->key.get());
    }
    SSL_CTX_set_mode(context_.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    socket_.connect(Tcp::endpoint(boost::asio::ip::address_v4::loopback(), port));
    socket_.non_blocking(true);
    tls_.emplace(context_.get(), socket_.native_handle(), TlsSession::Side::client);
  }

  // Sends the next flight of the handshake, if there is one.
  void shake_hands() {
    boost::system::error_code ignored;
    tls_->shake_hands(ignored);
  }
  void write(std::string_view bytes) {
    fixture_.write_pieces(bytes, [&](std::string_view rest, boost::system::error_code& error) {
      return tls_->write_some(rest, error);
    });
  }
  // Exactly `count` bytes, or all up to the end if there are fewer.
  std::string read(size_t count) {
    return fixture_.read_pieces(count, [&](char* into, size_t size, boost::system::error_code& error) {
      return tls_->read_some(into, size, error);
    });
  }
  std::string say_hello() {
    write(framed("hello"));
    return read(framed("hello").size());
  }
  std::string server_name() const {
    const certs::CertificatePtr certificate = tls_->peer_certificate();
    char name[64] = "";
    if (certificate)
      X509_NAME_get_text_by_NID(X509_get_subject_name(certificate.get()), NID_commonName, name, sizeof name);
    return name;
  }
  const std::string& reason() const { return tls_->reason(); }
  void send_garbled_hello() { socket_.send(boost::asio::buffer("\x16\xff\xff\xff\xff\xff")); }
  void hang_up() { socket_.shutdown(Tcp::socket::shutdown_send); }

 private:
  ServerFixture& fixture_;
  certs::SslContextPtr context_;
  Tcp::socket socket_;
  std::optional<TlsSession> tls_;
};

struct TlsWorld {
  explicit TlsWorld(PeerCertificate wanted = PeerCertificate::demanded, ClientServerOptions given = {},
                    size_t io_threads = 0) {
    TlsOptions tls;
    tls.keys.location = directory.write("server.pem", files().authority.issue({{"CN", "server"}}).pem());
    tls.keys.password_file = directory.write("password", "of no use to PEM\n");
    tls.trusted.location = directory.write("trusted.pem", files().authority.pem());
    tls.peer_certificate = wanted;
    if (given.tls) tls.check_client_address = given.tls->check_client_address;
    given.tls = options = tls;
    given.secure_address = "127.0.0.1";
    given.secure_port = 0;
    given.io_threads_min_connections = 0;
    fixture.emplace(given, io_threads);
  }
  TlsClient client(const Issued* own = &files().client, int newest = TLS1_3_VERSION) {
    return TlsClient(*fixture, fixture->server->secure_port(), own, newest);
  }

  TemporaryDirectory directory;
  TlsOptions options;
  std::optional<ServerFixture> fixture;
};

const std::string kEcho = framed("hello");

}  // namespace

TEST_CASE("TLS: a client with a trusted certificate is named before its first frame") {
  for (const int newest : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    TlsWorld world;
    TlsClient client = world.client(&files().client, newest);
    CHECK(client.say_hello() == kEcho);
    CHECK(client.server_name() == "server");
    CHECK(world.fixture->log == "connect 1 127.0.0.1;certificate 1 CN=bob,O=Clients;frame 1 5;");
  }
}

TEST_CASE("TLS: who has no certificate, or one of a stranger, gets no frame through") {
  TlsWorld world;
  const bool forged = GENERATE(false, true);
  TlsClient client = world.client(forged ? &files().forged : nullptr);
  CHECK(client.say_hello().empty());
  world.fixture->until([&] { return world.fixture->log.ends_with("end 1;"); });
  CHECK(world.fixture->log == "connect 1 127.0.0.1;end 1;");
  CHECK(world.fixture->server->counters().handshakes_failed == 1);
  REQUIRE(world.fixture->remarks.size() == 1);
  INFO(world.fixture->remarks[0]);
  CHECK(world.fixture->remarks[0].starts_with("a handshake with 127.0.0.1 failed: "));
  CHECK(world.fixture->server->handshakes() == 0);
}

TEST_CASE("TLS: a certificate that is only wanted may be missing, but not be a stranger's") {
  TlsWorld world(PeerCertificate::taken);
  CHECK(world.client(nullptr).say_hello() == kEcho);
  CHECK(world.client().say_hello() == kEcho);
  CHECK(world.client(&files().forged).say_hello().empty());
}

TEST_CASE("TLS: with ssl.clientAuth=none nobody is asked for a certificate") {
  TlsWorld world(PeerCertificate::ignored);
  CHECK(world.client().say_hello() == kEcho);
  CHECK(world.fixture->log.find("certificate") == std::string::npos);
}

TEST_CASE("TLS: a verified client must have a certificate for its very address; names are not asked for") {
  ClientServerOptions options;
  options.tls.emplace().check_client_address = true;
  TlsWorld world(PeerCertificate::demanded, options);
  CHECK(world.client().say_hello() == kEcho);
  CHECK(world.client(&files().elsewhere).say_hello().empty());
  REQUIRE(world.fixture->remarks.size() == 1);
  CHECK(world.fixture->remarks[0].ends_with("its certificate is not for its address"));
}

TEST_CASE("TLS: large frames and large answers pass whole") {
  TlsWorld world;
  TlsClient client = world.client();
  REQUIRE(client.say_hello() == kEcho);
  std::string large(900000, '\0');
  for (size_t i = 0; i < large.size(); ++i) large[i] = static_cast<char>(i * 31 >> 3);
  for (int round = 0; round < 3; ++round) {
    client.write(framed(large));
    CHECK(client.read(large.size() + 4) == framed(large));
  }
}

TEST_CASE("TLS: what waits decrypted when a throttled connection goes on is not forgotten") {
  TlsWorld world;
  ServerFixture& fixture = *world.fixture;
  TlsClient client = world.client();
  REQUIRE(client.say_hello() == kEcho);
  fixture.throttled_connections.insert(ConnectionId{1});
  client.write(framed("one") + framed("two"));
  fixture.settle();
  CHECK(fixture.frames.size() == 1);
  fixture.throttled_connections.clear();
  fixture.server->resume_throttled();
  CHECK(client.read(14) == framed("one") + framed("two"));
}

TEST_CASE("TLS: four-letter words are answered, and the answer is whole") {
  TlsWorld world;
  TlsClient client = world.client();
  client.write("ruok");
  CHECK(client.read(100) == "imok");
}

TEST_CASE("TLS: a client that never finishes its handshake is gone after the time limit") {
  ClientServerOptions options;
  options.handshake_timeout_ms = 50;
  TlsWorld world(PeerCertificate::demanded, options);
  ServerFixture& fixture = *world.fixture;
  Tcp::socket silent(fixture.io);
  silent.connect(Tcp::endpoint(boost::asio::ip::address_v4::loopback(), fixture.server->secure_port()));
  fixture.until([&] { return fixture.log.ends_with("end 1;"); });
  REQUIRE(fixture.remarks.size() == 1);
  CHECK(fixture.remarks[0].ends_with("it took too long"));
}

TEST_CASE("TLS: handshakes over the limit are turned away, and the place of one that ended is free") {
  ClientServerOptions options;
  options.max_handshakes = 1;
  TlsWorld world(PeerCertificate::demanded, options);
  ServerFixture& fixture = *world.fixture;
  Tcp::socket silent(fixture.io);
  silent.connect(Tcp::endpoint(boost::asio::ip::address_v4::loopback(), fixture.server->secure_port()));
  fixture.until([&] { return fixture.server->handshakes() == 1; });
  CHECK(world.client().say_hello().empty());
  CHECK(fixture.server->counters().handshakes_exceeded == 1);
  silent.close();
  fixture.until([&] { return fixture.server->handshakes() == 0; });
  CHECK(world.client().say_hello() == kEcho);
}

TEST_CASE("TLS: a unified port takes both, told apart by the first byte") {
  ClientServerOptions options;
  options.unified = true;
  TlsWorld world(PeerCertificate::demanded, options);
  ServerFixture& fixture = *world.fixture;
  CHECK(TlsClient(fixture, fixture.server->port(), &files().client).say_hello() == kEcho);
  Tcp::socket plain = fixture.connect_with_session();
  Tcp::socket word = fixture.connect();
  fixture.write(word, "ruok");
  CHECK(fixture.read_to_end(word) == "imok");
  CHECK(TlsClient(fixture, fixture.server->port(), nullptr).say_hello().empty());
}

TEST_CASE("TLS: plain bytes on the secure port are no connection") {
  TlsWorld world;
  ServerFixture& fixture = *world.fixture;
  Tcp::socket plain(fixture.io);
  plain.connect(Tcp::endpoint(boost::asio::ip::address_v4::loopback(), fixture.server->secure_port()));
  plain.non_blocking(true);
  fixture.write(plain, framed("hello"));
  fixture.read_to_end(plain);
  CHECK(fixture.frames.empty());
}

TEST_CASE("TLS: renewed certificates are shown to who comes, and who is there stays") {
  TlsWorld world;
  ServerFixture& fixture = *world.fixture;
  TlsClient before = world.client();
  REQUIRE(before.say_hello() == kEcho);
  world.directory.write("server.pem", files().authority.issue({{"CN", "renewed"}}).pem());
  fixture.server->look_for_certificates();
  TlsClient after = world.client();
  CHECK(after.say_hello() == kEcho);
  CHECK(after.server_name() == "renewed");
  CHECK(before.say_hello() == kEcho);
}

TEST_CASE("TLS: a store that is renewed with its password is opened when both are there") {
  TlsWorld world;
  ServerFixture& fixture = *world.fixture;
  const Issued renewed = files().authority.issue({{"CN", "renewed"}});
  world.directory.write("server.pem", pkcs12_of(renewed, files().authority, "another"));
  fixture.server->look_for_certificates();
  TlsClient before = world.client();
  REQUIRE(before.say_hello() == kEcho);
  CHECK(before.server_name() == "server");
  world.directory.write("password", "another\n");
  fixture.server->look_for_certificates();
  TlsClient after = world.client();
  REQUIRE(after.say_hello() == kEcho);
  CHECK(after.server_name() == "renewed");
}

TEST_CASE("TLS: files that cannot be used are told once, and the certificates before them stay") {
  TlsWorld world;
  ServerFixture& fixture = *world.fixture;
  world.directory.write("server.pem", "nothing");
  fixture.server->look_for_certificates();
  fixture.server->look_for_certificates();
  REQUIRE(fixture.remarks.size() == 1);
  CHECK(fixture.remarks[0].find("the previous certificates stay in use: ssl.keyStore.location: ") !=
        std::string::npos);
  TlsClient client = world.client();
  CHECK(client.say_hello() == kEcho);
  CHECK(client.server_name() == "server");
}

TEST_CASE("TLS: an I/O thread takes over the session with the bytes that it has buffered") {
  TlsWorld world(PeerCertificate::demanded, {}, 3);
  TlsClient client = world.client(&files().client, GENERATE(TLS1_2_VERSION, TLS1_3_VERSION));
  const std::string stream = kEcho + framed(std::string(700'000, 'x')) + framed("last");
  client.write(stream);
  CHECK((client.read(stream.size()) == stream));
  CHECK(world.fixture->server->thread_usage().connections == 1);
}

TEST_CASE("TLS: clients that wait for the handshake thread delay nobody, and run into no limit") {
  ClientServerOptions options;
  options.max_handshakes = 2;
  TlsWorld world(PeerCertificate::demanded, options);
  ServerFixture& fixture = *world.fixture;
  TlsClient bystander = world.client();
  REQUIRE(bystander.say_hello() == kEcho);

  std::promise<void> stall;
  boost::asio::post(fixture.threads.next_for_handshake().io(), [over = stall.get_future()] { over.wait(); });
  std::list<TlsClient> crowd;
  while (crowd.size() < 5) {
    crowd.emplace_back(fixture, fixture.server->secure_port(), &files().client).shake_hands();
    fixture.until([&] { return fixture.server->handshakes() == crowd.size(); });
    CHECK(bystander.say_hello() == kEcho);
  }
  CHECK(fixture.server->counters().handshakes_completed == 1);
  fixture.server->close(ConnectionId{2});
  stall.set_value();
  CHECK(crowd.front().say_hello().empty());
  crowd.pop_front();
  for (TlsClient& client : crowd) CHECK(client.say_hello() == kEcho);
  CHECK(fixture.server->counters().handshakes_exceeded == 0);
}

TEST_CASE("TLS: a burst of more ClientHellos than one batch starts is served completely") {
  TlsWorld world;
  ServerFixture& fixture = *world.fixture;
  std::list<TlsClient> crowd;
  while (crowd.size() < 30) crowd.emplace_back(fixture, fixture.server->secure_port(), &files().client);
  fixture.until([&] { return fixture.server->handshakes() == crowd.size(); });
  for (TlsClient& client : crowd) client.shake_hands();
  // This client is the last to reach the thread, and nothing else wakes the loop meanwhile.
  CHECK(crowd.back().say_hello() == kEcho);
  for (TlsClient& client : crowd) CHECK(client.say_hello() == kEcho);
}

TEST_CASE("TLS: a long queue begins with the newest client, and drops the clients that have left") {
  TlsWorld world;
  ServerFixture& fixture = *world.fixture;
  boost::asio::io_context& thread = fixture.threads.next_for_handshake().io();
  std::list<TlsClient> crowd;
  std::vector<size_t> ended;
  std::vector<DetachedStream> streams;
  Tcp::acceptor acceptor(fixture.io, Tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
  const auto contexts = std::make_shared<TlsContexts>(fixture.io, world.options, [](std::string_view) {});
  REQUIRE(contexts->open());
  // With an invalid ClientHello, each handshake ends in its first turn.
  while (crowd.size() < 5) {
    crowd.emplace_back(fixture, acceptor.local_endpoint().port(), nullptr).send_garbled_hello();
    Tcp::socket accepted = acceptor.accept();
    accepted.wait(Tcp::socket::wait_read);
    if (crowd.size() == 2) {
      crowd.back().hang_up();
      pollfd end{accepted.native_handle(), POLLRDHUP, 0};
      REQUIRE(::poll(&end, 1, -1) == 1);
    }
    streams.push_back(Stream(std::move(accepted)).detach());
    streams.back().secure(contexts->current().get(), TlsSession::Side::server);
  }
  std::promise<void> stall;
  boost::asio::post(thread, [over = stall.get_future()] { over.wait(); });
  for (size_t i = 0; i < streams.size(); ++i) {
    start_handshake(fixture.threads, std::move(streams[i]), {},
                    [&ended, i](const Result<DetachedStream>&) { ended.push_back(i); });
  }
  // The thread queues all handshakes, and is then busy for long enough to make the queue long.
  boost::asio::post(thread, [] { std::this_thread::sleep_for(std::chrono::milliseconds(300)); });
  stall.set_value();
  fixture.until([&] { return ended.size() == streams.size(); });
  CHECK(ended == std::vector<size_t>{1, 4, 3, 2, 0});
}

TEST_CASE("TLS: the time for a connect request begins after the wait for the handshake thread") {
  ClientServerOptions options;
  options.sessionless_timeout_ms = 1500;
  options.handshake_timeout_ms = 1500;
  TlsWorld world(PeerCertificate::demanded, options);
  ServerFixture& fixture = *world.fixture;
  std::promise<void> stall;
  boost::asio::post(fixture.threads.next_for_handshake().io(), [over = stall.get_future()] { over.wait(); });
  TlsClient client = world.client();
  client.shake_hands();
  fixture.until([&] { return fixture.server->handshakes() == 1; });
  // A later connection runs out of time, so the client's first deadline has passed too.
  Tcp::socket silent = fixture.connect();
  CHECK(fixture.ended(silent));
  stall.set_value();
  fixture.until([&] {
    client.shake_hands();
    return fixture.server->handshakes() == 0;
  });
  CHECK(fixture.server->counters().handshakes_completed == 1);
  CHECK(client.read(1).empty());
  CHECK(fixture.server->counters().sessionless_expired == 2);
}

TEST_CASE("accept_tls: the target thread gets the stream with the client's name and protocol") {
  TlsWorld world(PeerCertificate::demanded, {}, GENERATE(0, 1));
  ServerFixture& fixture = *world.fixture;
  const auto contexts = std::make_shared<TlsContexts>(fixture.io, world.options, [](std::string_view) {});
  REQUIRE(contexts->open());
  Tcp::acceptor acceptor = fixture.listen();
  const auto accept = [&](const Issued& own, std::string_view alpn) {
    TlsClient client(fixture, acceptor.local_endpoint().port(), &own, TLS1_3_VERSION, alpn);
    HandshakeOptions options;
    options.protocols = {"h2", "http/1.1"};
    const auto outcome = std::make_shared<std::promise<std::string>>();
    std::future<std::string> text = outcome->get_future();
    boost::asio::io_context& target = fixture.threads.next();
    accept_tls(fixture.threads, contexts, fixture.accept(acceptor), options, target,
               [outcome, &target](Result<AcceptedStream> accepted) {
                 if (!target.get_executor().running_in_this_thread()) return outcome->set_value("wrong thread");
                 if (!accepted) return outcome->set_value(accepted.fault().message);
                 outcome->set_value(accepted->subject + ";" + accepted->common_name + ";" + accepted->protocol);
               });
    fixture.until([&] {
      client.shake_hands();
      return text.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    });
    return text.get();
  };
  CHECK(accept(files().client, "\x08http/1.1\x02h2") == "CN=bob,O=Clients;bob;h2");
  CHECK(accept(files().client, "\x08http/1.1") == "CN=bob,O=Clients;bob;http/1.1");
  CHECK(accept(files().client, "\x03ftp") == "CN=bob,O=Clients;bob;");
  CHECK(accept(files().forged, "").starts_with("certificate verify failed"));
}
