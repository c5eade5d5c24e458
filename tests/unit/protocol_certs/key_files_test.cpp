#include "protocol/certs/key_files.h"

#include <catch2/catch.hpp>

#include "protocol/certs/java_key_store.h"
#include "protocol/certs/store_entries.h"
#include "tests/support/certs/certificates.h"
#include "tests/support/files/temporary_directory.h"

using namespace paddock;
using namespace paddock::certs;
using namespace paddock::tests;

namespace {

std::string common_name(const X509* certificate) {
  char name[64];
  const int length =
      X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
  return length < 0 ? "nobody" : std::string(name, static_cast<size_t>(length));
}

std::string subject_of(const Result<KeyAndChain>& loaded) {
  if (!loaded) return loaded.fault().message;
  return common_name(loaded->certificate.get()) + " issued by " + std::to_string(loaded->chain.size());
}

Result<KeyAndChain> load_key(const KeyFile& file, const std::string& setting) {
  auto keys = load_keys(file, setting);
  if (!keys) return keys.fault();
  REQUIRE(keys->size() == 1);
  return std::move(keys->front());
}

std::string fault_of(const auto& result) {
  return result ? "no fault" : result.fault().message;
}

}  // namespace

TEST_CASE("a key with its certificate and chain is read from PEM, PKCS12 and JKS alike") {
  const Authority authority;
  const Issued issued = authority.issue({{"CN", "server"}});
  CHECK(subject_of(read_key(authority.pem() + issued.pem(), "")) == "server issued by 1");
  CHECK(subject_of(read_key(pkcs12_of(issued, authority, "pw"), "pw")) == "server issued by 1");
  const std::string jks =
      JksWriter().trusted("ca", authority.certificate()).key("me", issued, authority, "pw").sealed("pw");
  CHECK(subject_of(read_key(jks, "pw")) == "server issued by 1");
}

TEST_CASE("a PKCS12 store of OpenSSL 1.1 or an old keytool is read, and its key can sign") {
  const Authority authority;
  const Issued issued = authority.issue({{"CN", "server"}});
  const std::string store = old_pkcs12_of(issued, authority, "pw");
  const auto loaded = read_key(store, "pw");
  REQUIRE(subject_of(loaded) == "server issued by 1");
  CHECK(read_trusted(store, "pw")->size() == 2);
  CHECK(fault_of(read_key(store, "no")).find("cannot be opened") != std::string::npos);
  const SslContextPtr context(SSL_CTX_new(TLS_server_method()));
  CHECK(SSL_CTX_use_certificate(context.get(), loaded->certificate.get()) == 1);
  CHECK(SSL_CTX_use_PrivateKey(context.get(), loaded->key.get()) == 1);
}

TEST_CASE("a password that is in a file is its first line") {
  const TemporaryDirectory directory;
  const Authority authority;
  const std::string store =
      directory.write("s.p12", pkcs12_of(authority.issue({{"CN", "x"}}), authority, "pw"));
  CHECK(load_key({store, "", "", directory.write("password", "pw\r\nnot this\n")}, "keys"));
  CHECK(fault_of(load_key({store, "pw", "", "/nowhere"}, "keys")) ==
        "keys: " + store + ": its password cannot be read from /nowhere");
}

TEST_CASE("an empty password file is the empty password, but a directory is none") {
  const TemporaryDirectory directory;
  const Authority authority;
  const std::string store =
      directory.write("s.p12", pkcs12_of(authority.issue({{"CN", "x"}}), authority, ""));
  CHECK(subject_of(load_key({store, "", "", directory.write("password", "")}, "keys")) == "x issued by 1");
  CHECK_THAT(fault_of(load_key({store, "", "", "/"}, "keys")), Catch::Contains("password cannot be read"));
}

TEST_CASE("a JKS password that is not ASCII works in UTF-8, and as Java misreads it in zoo.cfg") {
  const Authority authority;
  const Issued issued = authority.issue({{"CN", "x"}});
  // The writer takes each byte for one character.
  for (const char* stored : {"caf\xe9", "caf\xc3\xa9"}) {
    const std::string store = JksWriter().key("me", issued, authority, stored).sealed(stored);
    CHECK(subject_of(read_key(store, "caf\xc3\xa9")) == "x issued by 1");
    CHECK_FALSE(read_key(store, "caf\xc3\xa8"));
  }
}

TEST_CASE("a key with another password does not hide the usable one after it") {
  const Authority authority;
  const std::string store = JksWriter()
                                .key("locked", authority.issue({{"CN", "locked"}}), authority, "other")
                                .key("me", authority.issue({{"CN", "x"}}), authority, "pw")
                                .sealed("pw");
  CHECK(subject_of(read_key(store, "pw")) == "x issued by 1");
}

TEST_CASE("the chain of a key is no trusted entry") {
  const Authority authority;
  const Issued issued = authority.issue({{"CN", "x"}});
  const std::string pkcs12 = pkcs12_of(issued, authority, "pw");
  for (const std::string& bytes : {pkcs12, JksWriter().key("me", issued, authority, "pw").sealed("pw")}) {
    const auto store = read_trust_store(bytes, "pw");
    REQUIRE(store);
    CHECK(store->trusted.empty());
    REQUIRE(store->of_keys.size() == 1);
    CHECK(common_name(store->of_keys.front().get()) == "x");
  }
  const auto key = read_key(pkcs12, "pw");
  REQUIRE(key);
  CHECK(X509_check_private_key(key->certificate.get(), key->key.get()) == 1);
}

TEST_CASE("trusted certificates are read from PEM, PKCS12 and JKS alike") {
  const Authority one("one");
  const Authority two("two");
  CHECK(read_trusted(one.pem() + two.pem(), "")->size() == 2);
  CHECK(read_trusted(pkcs12_of(one.issue({{"CN", "x"}}), one, "pw"), "pw")->size() == 2);
  const std::string jks =
      JksWriter().trusted("one", one.certificate()).trusted("two", two.certificate()).sealed("pw");
  CHECK(read_trusted(jks, "pw")->size() == 2);
  CHECK(read_trusted(jks, "")->size() == 2);  // nothing is secret in it
}

TEST_CASE("a wrong password is told, and opens nothing") {
  const Authority authority;
  const Issued issued = authority.issue({{"CN", "server"}});
  CHECK(fault_of(read_key(pkcs12_of(issued, authority, "pw"), "no")).find("cannot be opened") !=
        std::string::npos);
  CHECK(fault_of(read_key(JksWriter().key("me", issued, authority, "pw").sealed("pw"), "no")) ==
        "the password is wrong, or the JKS store is damaged");
  CHECK(fault_of(read_key(JksWriter().key("me", issued, authority, "other").sealed("pw"), "pw")) ==
        "alias me: the key's password differs from the store's password");
}

TEST_CASE("a key without its certificate is refused") {
  const Authority authority;
  const Issued issued = authority.issue({{"CN", "server"}});
  const std::string pem = issued.pem();
  const std::string key_only = pem.substr(0, pem.find("-----BEGIN CERTIFICATE"));
  CHECK(fault_of(read_key(key_only + authority.pem(), "")) == "there is no certificate for the private key");
}

TEST_CASE("whoever has a store of a format that is not read is told how to convert it") {
  const TemporaryDirectory directory;
  const std::string message = fault_of(read_key("\xce\xce\xce\xce rest", "pw"));
  CHECK(message.find("keytool -importkeystore") != std::string::npos);
  CHECK(message.find("-srcstoretype JCEKS") != std::string::npos);
  const std::string path = directory.write("store.bcfks", "0rest");
  const std::string named = fault_of(load_key({path, "pw", ""}, "ssl.keyStore.location"));
  CHECK(named.starts_with("ssl.keyStore.location: " + path + ": BCFKS stores are not supported"));
}

TEST_CASE("every truncation of a JKS store is refused") {
  const Authority authority;
  const std::string whole =
      JksWriter().key("me", authority.issue({{"CN", "x"}}), authority, "pw").sealed("pw");
  for (size_t length = 0; length < whole.size(); ++length) {
    CHECK_FALSE(parse_java_key_store(std::string_view(whole).substr(0, length), ""));
  }
}

TEST_CASE("PEM files that were joined without a newline, or with byte order marks, are read whole") {
  const Authority one("one");
  const Authority two("two");
  const auto cut = [](std::string text) { return text.substr(0, text.size() - 1); };
  CHECK(read_trusted(cut(one.pem()) + cut(two.pem()) + cut(one.pem()), "")->size() == 3);
  CHECK(read_trusted("\xef\xbb\xbf" + cut(one.pem()) + "\xef\xbb\xbf" + two.pem(), "")->size() == 2);
  std::string store = one.pem() + one.issue({{"CN", "server"}}).pem();
  for (size_t at = 0; (at = store.find("-\n-")) != std::string::npos;) store.erase(at + 1, 1);
  CHECK(subject_of(read_key(store, "")) == "server issued by 1");
}

TEST_CASE("a damaged certificate in a bundle is a fault, and does not hide those after it") {
  const Authority authority;
  const std::string whole = authority.pem();
  CHECK_THAT(fault_of(read_trusted(whole + whole.substr(0, 200) + "\n" + whole, "")),
             Catch::Contains("after 1 certificates is damaged"));
}

TEST_CASE("a key is read from a file of its own, and must belong to the certificate") {
  const TemporaryDirectory directory;
  const Authority authority;
  const auto block = [](const std::string& pem, const std::string& label) {
    const size_t begin = pem.find("-----BEGIN " + label);
    return pem.substr(begin, pem.find('\n', pem.find("-----END " + label)) - begin + 1);
  };
  const std::string issued = authority.issue({{"CN", "server"}}).pem();
  const std::string certificate = directory.write("tls.crt", block(issued, "CERTIFICATE") + authority.pem());
  CHECK_THAT(fault_of(load_key({certificate, "", ""}, "keys")), Catch::Contains("tls.key: cannot be read"));
  const std::string key = directory.write("private.pem", block(issued, "PRIVATE KEY"));
  CHECK(subject_of(load_key({certificate, "", "", "", key}, "keys")) == "server issued by 1");
  directory.write("tls.key", block(issued, "PRIVATE KEY"));
  CHECK(subject_of(load_key({certificate, "", ""}, "keys")) == "server issued by 1");
  directory.write("private.pem", block(authority.issue({{"CN", "renewed"}}).pem(), "PRIVATE KEY"));
  CHECK_THAT(fault_of(load_key({certificate, "", "", "", key}, "keys")),
             Catch::Contains("there is no certificate for the private key"));
}
