#include "client/connection/tls_context.h"

#include <openssl/x509_vfy.h>

#include <boost/asio/ip/address.hpp>

#include "client/connection/openssl_exit.h"
#include "protocol/certs/context_keys.h"
#include "protocol/certs/java_trust.h"

namespace paddock::client {
namespace {

bool is_zookeeper_address(X509_STORE_CTX* context) {
  const X509* const certificate = X509_STORE_CTX_get0_cert(context);
  char* const address = X509_VERIFY_PARAM_get1_ip_asc(X509_STORE_CTX_get0_param(context));
  const bool matches = address != nullptr && (certs::has_address_as_common_name(certificate, address) ||
                                              certs::has_wildcard_for(certificate, address));
  OPENSSL_free(address);
  return matches;
}

bool is_zookeeper_wildcard(X509_STORE_CTX* context) {
  const char* const host = X509_VERIFY_PARAM_get0_host(X509_STORE_CTX_get0_param(context), 0);
  return host != nullptr && certs::has_wildcard_for(X509_STORE_CTX_get0_cert(context), host);
}

// OpenSSL matches the exact names. Wildcards and addresses in the common name follow ZooKeeper's rules.
int accept_names_as_zookeeper(int is_valid, X509_STORE_CTX* context) {
  if (is_valid != 0) return is_valid;
  const int error = X509_STORE_CTX_get_error(context);
  const bool matches = (error == X509_V_ERR_IP_ADDRESS_MISMATCH && is_zookeeper_address(context)) ||
                       (error == X509_V_ERR_HOSTNAME_MISMATCH && is_zookeeper_wildcard(context));
  if (matches) X509_STORE_CTX_set_error(context, X509_V_OK);
  return matches ? 1 : 0;
}

}  // namespace

Result<TlsContext> make_tls_context(const TlsOptions& options) {
  keep_openssl_during_exit();
  TlsContext context(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
  if (!context) return make_fault("OpenSSL cannot create a context");
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (auto done = certs::use_trusted(context.get(), options.trusted, "trusted certificates"); !done)
    return done.fault();
  if (!options.keys.location.empty()) {
    if (auto done = certs::use_key(context.get(), options.keys, "key and certificate"); !done)
      return done.fault();
  }
  return context;
}

void expect_server(SSL* connection, const std::string& host, bool verify_host) {
  // An address is no name: names are not asked for by it, and certificates hold it elsewhere.
  boost::system::error_code not_numeric;
  boost::asio::ip::make_address(host, not_numeric);
  if (not_numeric) SSL_set_tlsext_host_name(connection, host.c_str());
  if (!verify_host) return;
  X509_VERIFY_PARAM* const wanted = SSL_get0_param(connection);
  X509_VERIFY_PARAM_set_hostflags(wanted, X509_CHECK_FLAG_NO_WILDCARDS);
  if (not_numeric) {
    X509_VERIFY_PARAM_set1_host(wanted, host.c_str(), 0);
  } else {
    X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str());
  }
  SSL_set_verify(connection, SSL_get_verify_mode(connection), accept_names_as_zookeeper);
}

std::string refused_certificate(long result) {
  return std::string("its certificate is refused: ") + X509_verify_cert_error_string(result);
}

}  // namespace paddock::client
