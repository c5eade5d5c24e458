#include "server/net/tls/tls_context.h"

#include <catch2/catch.hpp>

#include "server/net/tls/certificate_ends.h"
#include "tests/support/certs/certificates.h"
#include "tests/support/files/temporary_directory.h"

using namespace paddock::net;
using namespace paddock::tests;

namespace {

std::string fault_of(const auto& result) {
  return result ? "no fault" : result.fault().message;
}

}  // namespace

TEST_CASE("faults of a context name the setting") {
  const TemporaryDirectory directory;
  const Authority authority;
  TlsOptions options;
  CHECK(fault_of(TlsContext::load(options)).starts_with("ssl.keyStore.location: it is not set"));
  options.keys.location = directory.write("key.pem", authority.issue({{"CN", "x"}}).pem());
  options.trusted.location = "/nowhere";
  CHECK(fault_of(TlsContext::load(options)).starts_with("ssl.trustStore.location: /nowhere: cannot be read"));
  options.trusted.location = directory.write("trusted.pem", authority.pem());
  CHECK(TlsContext::load(options));
  options.protocols = {"TLSv1", "SSLv3"};
  CHECK(fault_of(TlsContext::load(options)).starts_with("ssl.enabledProtocols: "));
  options.protocols = {"TLSv1.2"};
  options.ciphers = {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_NO_SUCH"};
  CHECK(fault_of(TlsContext::load(options)) == "ssl.ciphersuites: TLS_NO_SUCH is not known to OpenSSL");
  options.ciphers = {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"};
  CHECK(fault_of(TlsContext::load(options)).starts_with("ssl.ciphersuites: no handshake can succeed"));
  options.ciphers = {"SSL_RSA_WITH_3DES_EDE_CBC_SHA"};
  CHECK(fault_of(TlsContext::load(options)).starts_with("ssl.ciphersuites: all of its suites are obsolete"));
  options.ciphers.emplace_back("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
  const auto context = TlsContext::load(options);
  REQUIRE(context);
  REQUIRE((*context)->notices().size() == 1);
  CHECK((*context)->notices().front().ends_with("missing from OpenSSL: SSL_RSA_WITH_3DES_EDE_CBC_SHA"));
}

TEST_CASE("of certificates with one subject that counts which ends last") {
  const TemporaryDirectory directory;
  const Authority authority;
  const Authority renewed;
  TlsOptions options;
  options.prefix = "ssl.quorum.";
  options.keys.location = directory.write("key.pem", authority.issue({{"CN", "x"}}).pem());
  options.trusted.location = directory.write("trusted.pem", authority.pem() + renewed.pem());
  const auto context = TlsContext::load(options);
  REQUIRE(context);
  const auto ends = certificate_ends((*context)->get(), options);
  REQUIRE(ends.size() == 2);
  CHECK(ends[0].setting == "ssl.quorum.keyStore");
  CHECK(ends[0].subject == "CN=x");
  CHECK(ends[0].seconds > 0);
  CHECK(ends[1].setting == "ssl.quorum.trustStore");
  CHECK(ends[1].subject == "CN=Test CA");
}
