// TLS to the servers' secureClientPort:
//
//   TlsOptions tls;
//   tls.trusted.location = "ca.pem";
//   auto transport = make_tls_transport(tls);         // a fault names the file
//   ClientOptions options;
//   options.transport = transport.value();
#pragma once

#include <functional>
#include <string>

#include "client/tls_options.h"
#include "client/transport.h"
#include "protocol/base/result.h"

namespace paddock::client {

// Reads the files now, and again before a connection if they have changed. If the new files are unusable, the
// last good ones stay, and `warn` gets the reason once, on the executor of the client that connects.
Result<MakeTransport> make_tls_transport(const TlsOptions& options);
Result<MakeTransport> make_tls_transport(const TlsOptions& options,
                                         std::function<void(const std::string& warning)> warn);

// Accepts any certificate. For health checks of local services, never for connections to servers.
Result<MakeTransport> make_unverified_tls_transport();

struct CheckTlsOptions {
  bool verifies = true;          // against the system's certificate authorities
  std::string server_name = {};  // to send and to verify; empty: the host
  bool offers_http2 = false;     // through ALPN, which gRPC servers require
};

// For health checks, never for connections to servers.
Result<MakeTransport> make_check_tls_transport(const CheckTlsOptions& options);

}  // namespace paddock::client
