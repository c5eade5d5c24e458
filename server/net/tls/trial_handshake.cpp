#include "server/net/tls/trial_handshake.h"

#include <string>

#include "protocol/base/check.h"
#include "protocol/certs/openssl_handles.h"

namespace paddock::net {
namespace {

// Each round moves up to 17 KiB, and a list of CA names has at most 64 KiB.
constexpr int kTrialRounds = 16;
constexpr const char* kAllTls13Suites =
    "TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_CCM_SHA256:"
    "TLS_AES_128_CCM_8_SHA256";

// Returns why the server has failed, or nothing.
std::string run_handshake(SSL* client, SSL* server) {
  BIO* client_end = nullptr;
  BIO* server_end = nullptr;
  const bool is_connected =
      client != nullptr && server != nullptr && BIO_new_bio_pair(&client_end, 0, &server_end, 0) == 1;
  PADDOCK_CHECK(is_connected, "OpenSSL gave no connection: {}", certs::take_openssl_reason());
  SSL_set_bio(client, client_end, client_end);
  SSL_set_bio(server, server_end, server_end);
  SSL_set_connect_state(client);
  SSL_set_accept_state(server);
  for (int round = 0; round < kTrialRounds; ++round) {
    SSL_do_handshake(client);
    ERR_clear_error();
    if (SSL_get_error(server, SSL_do_handshake(server)) == SSL_ERROR_SSL) return certs::take_openssl_reason();
  }
  ERR_clear_error();
  return {};
}

}  // namespace

Status can_negotiate(SSL_CTX* server) {
  const certs::SslContextPtr context(SSL_CTX_new(TLS_client_method()));
  PADDOCK_CHECK(context, "OpenSSL gave no context: {}", certs::take_openssl_reason());
  SSL_CTX_set_security_level(context.get(), 0);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(context.get(), "ALL");
  SSL_CTX_set_ciphersuites(context.get(), kAllTls13Suites);
  std::string reason;
  for (const int newest : {TLS1_3_VERSION, TLS1_2_VERSION}) {
    SSL_CTX_set_max_proto_version(context.get(), newest);
    const certs::SslPtr client(SSL_new(context.get()));
    const certs::SslPtr served(SSL_new(server));
    const std::string failure = run_handshake(client.get(), served.get());
    // The server may go on to demand a certificate, which this client does not have.
    if (SSL_get0_peer_certificate(client.get()) != nullptr) return ok_status();
    if (reason.empty()) reason = failure;
  }
  return Fault{reason};
}

}  // namespace paddock::net
