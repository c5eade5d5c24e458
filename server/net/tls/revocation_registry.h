// The RevocationList of this process, and the TLS connections that it may have to close. Every TlsContext and
// every TlsSession consults it, so no port can be left out. revocations.h has the checks by CRL and OCSP.
//
// Threads: any. One mutex guards the registry, and nothing blocks while it is held.
//
// Invariants
// 1. Once set_revocation_list() has returned, no handshake with a revoked certificate completes, and the
//    socket of each earlier one is shut down. Its owner then sees the end of the connection.
// 2. A socket is registered until its SSL object is freed, which must precede the socket's close.
#pragma once

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "server/net/tls/revocation_list.h"

namespace paddock::net {

struct RevocationStatus {
  std::string checksum = RevocationList().checksum();
  size_t subjects = 0;
  int64_t latest = 0;   // as RevocationList::latest()
  std::string problem;  // why the file cannot be used, so that an earlier list is in force; empty: it can
  // Since the start.
  int64_t refused_handshakes = 0;
  int64_t closed_connections = 0;
};

// Also clears the problem. Returns the number of connections that it has closed.
size_t set_revocation_list(RevocationList list);
void set_revocation_problem(std::string problem);
RevocationStatus revocation_status();

// --- For handshakes

// False for null.
bool is_revoked(const X509* certificate);
// The last step of a verification. If it returns false, the peer gets the alert "certificate revoked".
bool verify_not_revoked(X509_STORE_CTX* verification);
// Call it when the handshake is complete. Returns false if the peer's certificate was revoked meanwhile.
bool register_connection(SSL* connection, int socket);
// The subject of the certificate for which one of these two has returned false; otherwise empty.
std::string revoked_subject_of(const SSL* connection);

}  // namespace paddock::net
