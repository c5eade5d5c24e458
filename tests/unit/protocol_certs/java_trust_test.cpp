// Whom Java believes, as it was found by asking Java 17 with the trust manager that ZooKeeper gives it. Each
// handshake is done by two sides in memory.
#include "protocol/certs/java_trust.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

namespace paddock::certs {
namespace {

constexpr long kDay = 24L * 3600;

struct Signed {
  KeyPtr key;
  CertificatePtr certificate;
};

struct Wanted {
  const char* name = "bob";
  const Signed* issuer = nullptr;  // null: it signs itself
  long from_days = -1;
  long until_days = 30;
  std::vector<std::pair<int, const char*>> extensions = {};
  const char* digest = "SHA256";
  int bits = 2048;
};

const std::pair<int, const char*> kCa{NID_basic_constraints, "critical,CA:true"};

Signed issue(const Wanted& wanted) {
  static long serial = 1;
  Signed issued{KeyPtr(EVP_RSA_gen(static_cast<unsigned>(wanted.bits))), CertificatePtr(X509_new())};
  X509* const own = issued.certificate.get();
  ASN1_INTEGER_set(X509_get_serialNumber(own), ++serial);
  X509_set_version(own, wanted.extensions.empty() ? X509_VERSION_1 : X509_VERSION_3);
  X509_gmtime_adj(X509_getm_notBefore(own), wanted.from_days * kDay);
  X509_gmtime_adj(X509_getm_notAfter(own), wanted.until_days * kDay);
  X509_set_pubkey(own, issued.key.get());
  X509_NAME_add_entry_by_txt(X509_get_subject_name(own), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(wanted.name), -1, -1, 0);
  const Signed& issuer = wanted.issuer == nullptr ? issued : *wanted.issuer;
  X509_set_issuer_name(own, X509_get_subject_name(issuer.certificate.get()));
  for (const auto& [type, value] : wanted.extensions) {
    X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, nullptr, type, value);
    X509_add_ext(own, extension, -1);
    X509_EXTENSION_free(extension);
  }
  REQUIRE(X509_sign(own, issuer.key.get(), EVP_get_digestbyname(wanted.digest)) > 0);
  return issued;
}

struct Outcome {
  bool believed = false;
  std::string indulgence;
};

void shake_hands(SSL* client, SSL* server) {
  BIO* ends[2];
  BIO_new_bio_pair(&ends[0], 0, &ends[1], 0);
  SSL_set_bio(client, ends[0], ends[0]);
  SSL_set_bio(server, ends[1], ends[1]);
  SSL_set_connect_state(client);
  SSL_set_accept_state(server);
  for (int i = 0; i < 20; ++i) {
    SSL_do_handshake(client);
    SSL_do_handshake(server);
  }
  ERR_clear_error();
}

// Whether a server with these in its trust store lets in who shows that chain, the own certificate first.
Outcome judge(const std::vector<const Signed*>& trusted, const std::vector<const Signed*>& shown,
              bool as_java = true) {
  static const Signed server_key = issue({.name = "server"});
  const SslContextPtr server(SSL_CTX_new(TLS_method()));
  const SslContextPtr client(SSL_CTX_new(TLS_method()));
  if (as_java) {
    allow_keys_as_java(server.get());
    const auto verify = [](X509_STORE_CTX* context, void*) { return verify_as_java(context) ? 1 : 0; };
    SSL_CTX_set_cert_verify_callback(server.get(), verify, nullptr);
  }
  SSL_CTX_use_certificate(server.get(), server_key.certificate.get());
  SSL_CTX_use_PrivateKey(server.get(), server_key.key.get());
  SSL_CTX_set_verify(server.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  X509_STORE* const store = SSL_CTX_get_cert_store(server.get());
  for (const Signed* each : trusted) X509_STORE_add_cert(store, each->certificate.get());
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_security_level(client.get(), 0);
  SSL_CTX_use_certificate(client.get(), shown[0]->certificate.get());
  SSL_CTX_use_PrivateKey(client.get(), shown[0]->key.get());
  for (size_t i = 1; i < shown.size(); ++i)
    SSL_CTX_add1_chain_cert(client.get(), shown[i]->certificate.get());
  SSL_CTX_set_mode(client.get(), SSL_MODE_NO_AUTO_CHAIN);
  const SslPtr ours(SSL_new(server.get()));
  const SslPtr theirs(SSL_new(client.get()));
  shake_hands(theirs.get(), ours.get());
  return {SSL_is_init_finished(ours.get()) == 1, indulgence_of(ours.get())};
}

bool believes(const std::vector<const Signed*>& trusted, const std::vector<const Signed*>& shown) {
  return judge(trusted, shown).believed;
}

}  // namespace

TEST_CASE("who needs no exception gets none, and a stranger nothing") {
  const Signed good = issue({.name = "good", .extensions = {kCa}});
  const Signed stranger = issue({.name = "good", .extensions = {kCa}});
  const Signed bob = issue({.issuer = &good});
  const Outcome outcome = judge({&good}, {&bob});
  CHECK(outcome.believed);
  CHECK(outcome.indulgence.empty());
  CHECK_FALSE(believes({&stranger}, {&bob}));
  CHECK_FALSE(believes({&stranger}, {&bob, &good}));
}

TEST_CASE("an authority in the trust store is believed at any time, what it issued in its own time") {
  const Signed stranger = issue({.name = "stranger", .extensions = {kCa}});
  for (const auto& [from, until] : {std::pair(-60, -5), std::pair(5, 60)}) {
    const Signed old = issue({.name = "old", .from_days = from, .until_days = until, .extensions = {kCa}});
    const Signed bob = issue({.issuer = &old});
    const Signed late = issue({.issuer = &old, .from_days = from, .until_days = until});
    CHECK(believes({&old}, {&bob}));
    CHECK(believes({&old}, {&bob, &old}));
    CHECK(believes({&old}, {&bob, &stranger, &old}));
    CHECK_FALSE(judge({&old}, {&bob}).indulgence.empty());
    CHECK_FALSE(judge({&old}, {&bob}, false).believed);
    CHECK_FALSE(believes({&old}, {&late}));
  }
}

TEST_CASE("a certificate in the trust store is believed itself, and nothing that it has issued") {
  const Signed good = issue({.name = "good", .extensions = {kCa}});
  const Signed late = issue({.issuer = &good, .from_days = -60, .until_days = -5});
  CHECK(believes({&late}, {&late}));
  CHECK(believes({&late}, {&late, &good}));
  CHECK_FALSE(believes({&good}, {&late}));
  const Signed no_authority =
      issue({.name = "no", .extensions = {{NID_basic_constraints, "critical,CA:false"}}});
  const Signed by_it = issue({.issuer = &no_authority});
  CHECK_FALSE(believes({&no_authority}, {&by_it}));
}

TEST_CASE("a name that is its issuer's makes no certificate a self-signed one") {
  const Signed zk = issue({.name = "zk"});
  const Signed alike = issue({.name = "zk", .issuer = &zk});
  const Signed late = issue({.name = "zk", .issuer = &zk, .from_days = -60, .until_days = -5});
  const Signed forged = issue({.name = "zk"});
  CHECK(believes({&zk}, {&alike}));
  CHECK(believes({&zk}, {&alike, &zk}));
  CHECK_FALSE(believes({&zk}, {&late}));
  CHECK_FALSE(believes({&zk}, {&forged}));
}

TEST_CASE("SHA-1 and small keys will do, MD5 and smaller ones do not") {
  const Signed good = issue({.name = "good", .extensions = {kCa}});
  const Signed middle = issue({.name = "middle", .issuer = &good, .extensions = {kCa}, .digest = "SHA1"});
  const Signed of_middle = issue({.issuer = &middle});
  const Signed sha1 = issue({.issuer = &good, .digest = "SHA1"});
  const Signed md5 = issue({.issuer = &good, .digest = "MD5"});
  const Signed small = issue({.issuer = &good, .bits = 1024});
  const Signed tiny = issue({.issuer = &good, .bits = 768});
  CHECK(believes({&good}, {&of_middle, &middle}));
  CHECK(believes({&good}, {&sha1}));
  CHECK_FALSE(believes({&good}, {&md5}));
  CHECK(believes({&good}, {&small}));
  CHECK_FALSE(believes({&good}, {&tiny}));
}

TEST_CASE("an exception in one thing is none in another") {
  const Signed old = issue({.name = "old", .from_days = -60, .until_days = -5, .extensions = {kCa}});
  const Signed servers = issue({.issuer = &old, .extensions = {{NID_ext_key_usage, "serverAuth"}}});
  const Signed secrets = issue({.issuer = &old, .extensions = {{NID_key_usage, "critical,keyAgreement"}}});
  const Signed plain = issue({.name = "plain", .issuer = &old});
  const Signed of_plain = issue({.issuer = &plain});
  const Signed last = issue({.name = "last",
                             .issuer = &old,
                             .extensions = {{NID_basic_constraints, "critical,CA:true,pathlen:0"}}});
  const Signed below = issue({.name = "below", .issuer = &last, .extensions = {kCa}});
  const Signed of_below = issue({.issuer = &below});
  const Signed of_last = issue({.issuer = &last});
  CHECK_FALSE(believes({&old}, {&servers}));
  CHECK_FALSE(believes({&old}, {&secrets}));
  CHECK_FALSE(believes({&old}, {&of_plain, &plain}));
  CHECK_FALSE(believes({&old}, {&of_below, &below, &last}));
  CHECK(believes({&old}, {&of_last, &last}));
  CHECK(believes({&old}, {&of_last, &old, &last}));
  const Signed good = issue({.name = "good", .extensions = {kCa}});
  const Signed good_secrets =
      issue({.issuer = &good, .extensions = {{NID_key_usage, "critical,keyAgreement"}}});
  CHECK(believes({&good}, {&good_secrets}));  // OpenSSL needs no exception for it
}

TEST_CASE(
    "what a trusted authority says of names, policies and chains binds nobody; what one below it says "
    "binds") {
  const std::pair<int, const char*> no_bad_names{NID_name_constraints, "critical,excluded;DNS:bad.example"};
  const std::pair<int, const char*> bad_name{NID_subject_alt_name, "DNS:a.bad.example"};
  for (const long until_days : {-5, 30}) {
    const auto authority = [&](std::vector<std::pair<int, const char*>> extensions) {
      return issue(
          {.name = "root", .from_days = -60, .until_days = until_days, .extensions = std::move(extensions)});
    };
    for (const auto& limit : {no_bad_names,
                              {NID_policy_constraints, "critical,requireExplicitPolicy:0"},
                              {NID_inhibit_any_policy, "critical,0"}}) {
      const Signed root = authority({kCa, limit});
      const Signed bob = issue({.issuer = &root, .extensions = {bad_name}});
      CHECK(believes({&root}, {&bob}));
    }
    const Signed last = authority({{NID_basic_constraints, "critical,CA:true,pathlen:0"}});
    const Signed below = issue({.name = "below", .issuer = &last, .extensions = {kCa}});
    const Signed of_below = issue({.issuer = &below});
    CHECK(believes({&last}, {&of_below, &below}));

    const Signed root = authority({kCa});
    const Signed between = issue({.name = "between", .issuer = &root, .extensions = {kCa, no_bad_names}});
    const Signed good =
        issue({.issuer = &between, .extensions = {{NID_subject_alt_name, "DNS:good.example"}}});
    const Signed bad = issue({.issuer = &between, .extensions = {bad_name}});
    CHECK(believes({&root}, {&good, &between}));
    CHECK_FALSE(believes({&root}, {&bad, &between}));
  }
}

}  // namespace paddock::certs
