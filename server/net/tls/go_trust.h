// Go's rule for the purpose of a certificate, which etcd's users rely on: only extendedKeyUsage counts, and
// anyExtendedKeyUsage allows everything. OpenSSL also checks keyUsage and nsCertType.
#pragma once

#include <openssl/ssl.h>

namespace paddock::net {

// All other checks remain, including that each issuer is a CA that may sign certificates.
void check_purposes_as_go(SSL_CTX* context);

}  // namespace paddock::net
