#include "protocol/certs/key_choice.h"

#include <array>
#include <catch2/catch.hpp>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/certs/certificates.h"

namespace paddock::certs {
namespace {

struct StoredKey {
  const char* name;
  const char* purpose = nullptr;  // extendedKeyUsage
  long from_hours = -1;
  long until_hours = 1;
  const char* issuer = "Test CA";
  bool is_rsa = false;
};

// Nobody verifies these certificates, so each is signed by its own key.
std::vector<KeyAndChain> key_store_of(const std::vector<StoredKey>& entries) {
  std::vector<KeyAndChain> keys;
  for (const StoredKey& entry : entries) {
    tests::Issued issued = tests::Authority(entry.issuer).issue({{"CN", entry.name}});
    X509* const certificate = issued.certificate.get();
    if (entry.is_rsa) issued.key.reset(EVP_RSA_gen(2048));
    X509_set_pubkey(certificate, issued.key.get());
    X509_gmtime_adj(X509_getm_notBefore(certificate), entry.from_hours * 3600);
    X509_gmtime_adj(X509_getm_notAfter(certificate), entry.until_hours * 3600);
    if (entry.purpose != nullptr) {
      X509_EXTENSION* const extension =
          X509V3_EXT_conf_nid(nullptr, nullptr, NID_ext_key_usage, entry.purpose);
      X509_add_ext(certificate, extension, -1);
      X509_EXTENSION_free(extension);
    }
    REQUIRE(X509_sign(certificate, issued.key.get(), EVP_sha256()) > 0);
    keys.push_back({std::move(issued.key), std::move(issued.certificate), {}});
  }
  return keys;
}

std::string name_in(const X509* certificate) {
  std::array<char, 64> name{};
  if (certificate == nullptr) return "nobody";
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(), name.size());
  return name.data();
}

std::string best_names(const std::vector<StoredKey>& entries) {
  const std::vector<KeyAndChain> keys = key_store_of(entries);
  std::string names;
  for (const KeyAndChain* key : best_keys(keys, KeyPurpose::server))
    names += (names.empty() ? "" : " ") + name_in(key->certificate.get());
  return names;
}

// Both sides use one context, as the servers of an ensemble do.
SslContextPtr context_with(const std::vector<StoredKey>& entries) {
  SslContextPtr context(SSL_CTX_new(TLS_method()));
  REQUIRE(use_best_keys(context.get(), key_store_of(entries)));
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 1; });
  return context;
}

// "SERVER CLIENT": the names that the two sides present.
std::string presented_names(const SslContextPtr& context, int version, const char* host = nullptr) {
  const SslPtr client(SSL_new(context.get()));
  const SslPtr server(SSL_new(context.get()));
  BIO* client_end = nullptr;
  BIO* server_end = nullptr;
  BIO_new_bio_pair(&client_end, 0, &server_end, 0);
  SSL_set_bio(client.get(), client_end, client_end);
  SSL_set_bio(server.get(), server_end, server_end);
  SSL_set_max_proto_version(client.get(), version);
  if (host != nullptr) SSL_set_tlsext_host_name(client.get(), host);
  for (int round = 0; round < 5; ++round) {
    SSL_connect(client.get());
    SSL_accept(server.get());
  }
  REQUIRE(SSL_is_init_finished(server.get()) == 1);
  return name_in(SSL_get0_peer_certificate(client.get())) + " " +
         name_in(SSL_get0_peer_certificate(server.get()));
}

}  // namespace

TEST_CASE("the purpose of a key counts first, then its validity, then the store's order") {
  const StoredKey expired{"expired", nullptr, -2, -1};
  CHECK(best_names({expired, {"future", nullptr, 1, 2}, {"first"}, {"second"}}) == "first");
  CHECK(best_names({{"client", "clientAuth"}, {"any", "anyExtendedKeyUsage"}}) == "any");
  CHECK(best_names({{"client", "clientAuth"}, expired}) == "expired");
  CHECK(best_names({{"client", "clientAuth"}}) == "client");
}

TEST_CASE("a server offers one key of each type, but no expired one beside a valid one") {
  const StoredKey rsa{.name = "rsa", .is_rsa = true};
  CHECK(best_names({{"ec"}, rsa, {"other"}}) == "ec rsa");
  CHECK(best_names({{"expired", nullptr, -2, -1}, rsa}) == "rsa");
}

TEST_CASE("each handshake chooses by side, host name, the peer's CAs and the current time") {
  const int version = GENERATE(TLS1_2_VERSION, TLS1_3_VERSION);
  const SslContextPtr context =
      context_with({{"caller", "clientAuth"},
                    {"a.example", "serverAuth"},
                    {"b.example", "serverAuth"},
                    {.name = "guest", .purpose = "clientAuth", .issuer = "Other CA"}});
  CHECK(presented_names(context, version) == "a.example caller");
  CHECK(presented_names(context, version, "b.example") == "b.example caller");
  SSL_CTX_add_client_CA(context.get(), const_cast<X509*>(tests::Authority("Other CA").certificate()));
  CHECK(presented_names(context, version) == "a.example guest");
  const KeyAndChain* const current = keys_in_use(context.get(), KeyPurpose::server).front();
  X509_gmtime_adj(X509_getm_notAfter(current->certificate.get()), -1);
  CHECK(presented_names(context, version) == "b.example guest");
}

}  // namespace paddock::certs
