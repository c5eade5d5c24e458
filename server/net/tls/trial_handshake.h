// Handshakes in memory, which show at load time whether settings can work. They use no socket, check neither
// host names nor revocation, and take about a millisecond each.
#pragma once

#include <openssl/ssl.h>

#include "protocol/base/result.h"

namespace paddock::net {

// Whether a client that offers everything finds a protocol version, a cipher suite and a key that fit each
// other. A fault has OpenSSL's reason.
Status can_negotiate(SSL_CTX* server);

}  // namespace paddock::net
