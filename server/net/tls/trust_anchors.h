// Decides whom a port trusts, by Apache ZooKeeper's rules. Blocks for as long as the file system does.
//
// Only the trusted entries of a store count, not the chains of its keys. Without a trust store, the peer
// ports trust the system's CAs, and all other ports trust nobody.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/net/tls/tls_options.h"

namespace paddock::net {

// Adds a sentence to `notices` for each CA that is in the trust store but is not trusted, with a remedy. It
// is a fault if the port verifies certificates and its trust store trusts none.
Status set_trust(SSL_CTX* context, const TlsOptions& options, std::vector<std::string>& notices);

}  // namespace paddock::net
