// The settings of the etcd port.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/http/limits.h"
#include "server/net/tls/tls_options.h"

namespace paddock::etcd::port {

// What a client can make the server hold.
struct Limits : http::Limits {
  size_t max_message_bytes = size_t{2} << 20;  // of one request, as protobuf
  // The requests of one connection that are arriving or wait for their response. More get "too many
  // requests".
  size_t max_request_bytes_per_connection = size_t{256} << 20;
  // The incomplete requests of all connections of one thread.
  size_t max_incomplete_bytes = size_t{256} << 20;
  // The unsent messages of all JSON streams of one thread. Above it, a message may take several chunks.
  size_t max_json_stream_bytes = size_t{512} << 20;
  size_t max_uncapped_uploaders = SIZE_MAX;  // the number of net::BufferPermits
};

struct ListenerOptions {
  enum class Transport : uint8_t { plain, tls, either };

  std::string setting{};  // the key that configured it, for messages
  std::string address{};  // empty: all addresses
  int32_t port = 0;       // 0: chosen by the system
  Transport transport = Transport::plain;
  bool is_status_only = false;  // it serves /metrics, /version and the health checks, and no call
};

struct ServerOptions {
  std::vector<ListenerOptions> listeners;  // at least one; those for clients come first
  std::optional<net::TlsOptions> tls;      // required unless all listeners are plain
  bool has_gateway = true;
  bool has_certificate_users = true;  // the Common Name of a client's certificate is its user
  int64_t handshake_timeout_ms = 5000;
  size_t max_connections = 10'000;  // 0: no limit
  Limits limits;
};

}  // namespace paddock::etcd::port
