// The limits that bound what a client of the etcd port can make the server hold.
#pragma once

#include <cstddef>
#include <cstdint>

namespace paddock::grpc {

struct Limits {
  size_t max_message_bytes = size_t{2} << 20;  // of one request, as protobuf
  uint32_t max_streams = 10'000;               // open calls on one HTTP/2 connection
  size_t max_header_bytes = size_t{32} << 10;
  // The requests of one connection that are arriving or wait for their response. More get "too many
  // requests".
  size_t max_request_bytes_per_connection = size_t{64} << 20;
  // The incomplete requests of all connections of one thread.
  size_t max_incomplete_bytes = size_t{256} << 20;
  // For a new connection until its first request or HTTP/2 preface, and for the head of an HTTP/1.1 request.
  int64_t head_timeout_ms = 10'000;
  // The longest pause in the middle of a request body.
  int64_t body_timeout_ms = 30'000;
};

}  // namespace paddock::grpc
