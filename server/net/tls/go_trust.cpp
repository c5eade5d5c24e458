#include "server/net/tls/go_trust.h"

#include <openssl/x509v3.h>

#include <cstdint>

namespace paddock::net {
namespace {

int verify_purpose_as_go(int is_valid, X509_STORE_CTX* context) {
  if (is_valid != 0 || X509_STORE_CTX_get_error(context) != X509_V_ERR_INVALID_PURPOSE) return is_valid;
  const auto* const connection =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx()));
  X509* const certificate = X509_STORE_CTX_get_current_cert(context);
  if (connection == nullptr || certificate == nullptr) return 0;
  if (X509_STORE_CTX_get_error_depth(context) > 0 && X509_check_ca(certificate) != 1) return 0;
  const uint32_t needed = SSL_is_server(connection) != 0 ? XKU_SSL_CLIENT : XKU_SSL_SERVER;
  // All bits are set if the certificate has no such extension.
  if ((X509_get_extended_key_usage(certificate) & (needed | XKU_ANYEKU)) == 0) return 0;
  X509_STORE_CTX_set_error(context, X509_V_OK);
  return 1;
}

}  // namespace

void check_purposes_as_go(SSL_CTX* context) {
  X509_STORE_set_verify_cb(SSL_CTX_get_cert_store(context), verify_purpose_as_go);
}

}  // namespace paddock::net
