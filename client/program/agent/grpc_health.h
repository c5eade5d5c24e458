// GrpcHealthCall: the client's side of one call of grpc.health.v1.Health/Check, on an HTTP/2 connection of
// its own. The owner carries the bytes and sets the time limit. One thread. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

struct nghttp2_session;

namespace paddock::agent {

class GrpcHealthCall {
 public:
  // `service`: empty for the whole server.
  GrpcHealthCall(const std::string& authority, bool uses_tls, std::string_view service);
  ~GrpcHealthCall();
  GrpcHealthCall(const GrpcHealthCall&) = delete;
  GrpcHealthCall& operator=(const GrpcHealthCall&) = delete;

  // The bytes to send next, if any.
  std::string take_output();
  void receive(std::string_view bytes);
  // Nothing while the call runs. Only SERVING is a success. A fault quotes no text of the server.
  const std::optional<Status>& result() const { return result_; }

 private:
  void open_session();
  Status evaluate_response() const;

  nghttp2_session* session_ = nullptr;
  std::string request_;  // what is still to be sent
  std::string response_;
  int64_t http_status_ = 0;
  std::optional<int64_t> grpc_status_;
  std::optional<Status> result_;
};

}  // namespace paddock::agent
