// The settings of the etcd port.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/grpc/limits.h"
#include "server/net/tls/tls_options.h"

namespace paddock::grpc {

struct ServerOptions {
  std::string address;  // empty: all addresses
  int32_t port = 0;     // 0: chosen by the system
  std::optional<net::TlsOptions> tls;
  bool accepts_plain = false;  // also with `tls`
  int64_t handshake_timeout_ms = 5000;
  size_t max_connections = 10'000;  // 0: no limit
  Limits limits;
};

}  // namespace paddock::grpc
