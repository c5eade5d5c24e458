// Chooses among the keys of a store, as Java's PKIX key manager does. A certificate that fits the purpose and
// is valid now is preferred to one that only fits, and that to one for another purpose. The store's order
// breaks ties. Unlike Java, a server does not offer a worse key just because it is of another type.
//
// Threads: any. The keys of a context never change.
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/certs/key_files.h"

namespace paddock::certs {

enum class KeyPurpose : uint8_t { server, client };

// The best key of each type, such as RSA and EC, with the best of all first. Not empty unless `keys` is.
// A server prefers a key for `host`. A client first of all prefers a key from one of the peer's `issuers`.
std::vector<const KeyAndChain*> best_keys(const std::vector<KeyAndChain>& keys, KeyPurpose purpose,
                                          const char* host = nullptr,
                                          const STACK_OF(X509_NAME) * issuers = nullptr);

// Makes the context choose for each handshake, so that an expiry needs no reload. Keys that the context
// rejects as too weak are left out. A fault has OpenSSL's reason why none is left.
Status use_best_keys(SSL_CTX* context, std::vector<KeyAndChain> keys);

// The keys that the context would choose now. They live as long as it does.
std::vector<const KeyAndChain*> keys_in_use(SSL_CTX* context, KeyPurpose purpose);

}  // namespace paddock::certs
