#include "server/net/tls/session_tickets.h"

#include <catch2/catch.hpp>

#include "server/net/tls/subject_name.h"
#include "tests/support/certs/certificates.h"

namespace paddock::net {
namespace {

using SessionPtr = std::unique_ptr<SSL_SESSION, decltype(&SSL_SESSION_free)>;

// A client and a server that demands its certificate, connected in memory.
struct TicketWorld {
  explicit TicketWorld(int version) {
    SSL_CTX_set_max_proto_version(client.get(), version);
    use(client.get(), bob);
    reload();
  }

  static void use(SSL_CTX* context, const tests::Issued& issued) {
    SSL_CTX_use_certificate(context, issued.certificate.get());
    SSL_CTX_use_PrivateKey(context, issued.key.get());
  }

  void reload() {
    server.reset(SSL_CTX_new(TLS_server_method()));
    use(server.get(), own);
    X509_STORE_add_cert(SSL_CTX_get_cert_store(server.get()), const_cast<X509*>(authority.certificate()));
    SSL_CTX_set_verify(server.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    SSL_CTX_set_session_cache_mode(server.get(), SSL_SESS_CACHE_OFF);
    enable_session_tickets(server.get(), [this] { return now; });
  }

  // Connects with the newest ticket, and returns whether the session was resumed.
  bool resumes() {
    const certs::SslPtr dialling(SSL_new(client.get()));
    const certs::SslPtr accepting(SSL_new(server.get()));
    BIO* one = nullptr;
    BIO* other = nullptr;
    BIO_new_bio_pair(&one, 0, &other, 0);
    SSL_set_bio(dialling.get(), one, one);
    SSL_set_bio(accepting.get(), other, other);
    if (session) SSL_set_session(dialling.get(), session.get());
    for (int flight = 0; flight < 4; ++flight) {
      SSL_connect(dialling.get());
      SSL_accept(accepting.get());
    }
    REQUIRE(SSL_is_init_finished(accepting.get()) == 1);
    CHECK(subject_name(SSL_get0_peer_certificate(accepting.get())) == "CN=bob");
    char none = 0;
    SSL_read(dialling.get(), &none, 1);  // TLS 1.3 sends the ticket after the handshake
    SSL_shutdown(dialling.get());
    session.reset(SSL_get1_session(dialling.get()));
    return SSL_session_reused(accepting.get()) == 1;
  }

  tests::Authority authority;
  tests::Issued own = authority.issue({{"CN", "server"}});
  tests::Issued bob = authority.issue({{"CN", "bob"}});
  std::time_t now = std::time(nullptr);
  certs::SslContextPtr client{SSL_CTX_new(TLS_client_method())};
  certs::SslContextPtr server;
  SessionPtr session{nullptr, SSL_SESSION_free};
};

}  // namespace

TEST_CASE("session tickets: a resumed session keeps its identity, within the limits of its first handshake") {
  TicketWorld world(GENERATE(TLS1_2_VERSION, TLS1_3_VERSION));
  const std::time_t lifetime = kResumptionLifetime.count();
  REQUIRE_FALSE(world.resumes());

  SECTION("resuming does not extend the lifetime") {
    world.now += lifetime - 1;
    CHECK(world.resumes());
    CHECK(world.resumes());
    world.now += 1;
    CHECK_FALSE(world.resumes());
    CHECK(world.resumes());
  }
  SECTION("a ticket outlives the rotation of its key") {
    world.now += lifetime - 1;
    world.session.reset();
    REQUIRE_FALSE(world.resumes());
    SessionPtr earlier = std::move(world.session);
    world.now += 2;
    REQUIRE_FALSE(world.resumes());
    world.session = std::move(earlier);
    CHECK(world.resumes());
  }
  SECTION("reloading the certificates invalidates all tickets") {
    world.reload();
    CHECK_FALSE(world.resumes());
  }
  SECTION("a ticket expires with the client's certificate") {
    std::tm end{};
    ASN1_TIME_to_tm(X509_get0_notAfter(world.bob.certificate.get()), &end);
    world.now = ::timegm(&end) - 60;
    REQUIRE_FALSE(world.resumes());
    CHECK(world.resumes());
    world.now += 60;
    CHECK_FALSE(world.resumes());
  }
}

}  // namespace paddock::net
