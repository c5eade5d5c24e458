#include "client/program/agent/grpc_health.h"

#include <nghttp2/nghttp2.h>

#include <array>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

#include "protocol/base/text.h"

namespace paddock::agent {
namespace {

constexpr size_t kMaxHealthResponseBytes = 4096;
constexpr size_t kGrpcPrefixBytes = 5;

// A zero for "not compressed", and the length.
std::string grpc_prefix(size_t length) {
  std::string prefix(1, '\0');
  for (const int shift : {24, 16, 8, 0}) prefix += static_cast<char>((length >> shift) & 0xff);
  return prefix;
}

std::string_view as_chars(const uint8_t* data, size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

// nghttp2 copies both strings and changes neither.
nghttp2_nv http2_header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::optional<int32_t> serving_status(std::string_view response) {
  if (response.size() < kGrpcPrefixBytes ||
      !response.starts_with(grpc_prefix(response.size() - kGrpcPrefixBytes)))
    return std::nullopt;
  response.remove_prefix(kGrpcPrefixBytes);
  try {
    int32_t status = 0;
    protozero::pbf_reader message(response.data(), response.size());
    while (message.next(1, protozero::pbf_wire_type::varint)) status = message.get_enum();
    return status;
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
}

}  // namespace

GrpcHealthCall::GrpcHealthCall(const std::string& authority, bool uses_tls, std::string_view service) {
  if (!service.empty()) protozero::pbf_writer(request_).add_string(1, service.data(), service.size());
  request_.insert(0, grpc_prefix(request_.size()));
  open_session();
  const std::array headers = {http2_header(":method", "POST"),
                              http2_header(":scheme", uses_tls ? "https" : "http"),
                              http2_header(":path", "/grpc.health.v1.Health/Check"),
                              http2_header(":authority", authority),
                              http2_header("content-type", "application/grpc"),
                              http2_header("te", "trailers"),
                              http2_header("user-agent", "Paddock health check")};
  nghttp2_data_provider body{};
  body.read_callback = [](nghttp2_session*, int32_t, uint8_t* buffer, size_t size, uint32_t* flags,
                          nghttp2_data_source*, void* self) {
    std::string& request = static_cast<GrpcHealthCall*>(self)->request_;
    const size_t copied = request.copy(reinterpret_cast<char*>(buffer), size);
    if (request.erase(0, copied).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(copied);
  };
  const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
  if (nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &no_push, 1) != 0 ||
      nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &body, nullptr) < 0)
    result_ = make_fault("the request cannot be encoded");
}

GrpcHealthCall::~GrpcHealthCall() {
  nghttp2_session_del(session_);
}

void GrpcHealthCall::open_session() {
  const auto on_header = [](nghttp2_session*, const nghttp2_frame*, const uint8_t* name, size_t name_size,
                            const uint8_t* value, size_t value_size, uint8_t, void* self) {
    auto& call = *static_cast<GrpcHealthCall*>(self);
    const std::optional<int64_t> number = parse_number(as_chars(value, value_size));
    if (as_chars(name, name_size) == ":status") call.http_status_ = number.value_or(0);
    if (as_chars(name, name_size) == "grpc-status") call.grpc_status_ = number;
    return 0;
  };
  const auto on_data = [](nghttp2_session*, uint8_t, int32_t, const uint8_t* data, size_t size, void* self) {
    std::string& response = static_cast<GrpcHealthCall*>(self)->response_;
    if (response.size() <= kMaxHealthResponseBytes) response += as_chars(data, size);
    return 0;
  };
  const auto on_close = [](nghttp2_session*, int32_t, uint32_t error, void* self) {
    auto& call = *static_cast<GrpcHealthCall*>(self);
    call.result_ = error == NGHTTP2_NO_ERROR ? call.evaluate_response()
                                             : make_fault("HTTP/2 error {}", nghttp2_http2_strerror(error));
    return 0;
  };
  nghttp2_session_callbacks* callbacks = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc();
  nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
  const int error = nghttp2_session_client_new(&session_, callbacks, this);
  nghttp2_session_callbacks_del(callbacks);
  if (error != 0) throw std::bad_alloc();
}

std::string GrpcHealthCall::take_output() {
  std::string output;
  while (!result_) {
    const uint8_t* data = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &data);
    if (size <= 0) break;
    output += as_chars(data, static_cast<size_t>(size));
  }
  if (!result_ && nghttp2_session_want_read(session_) == 0)
    result_ = make_fault("the response is not HTTP/2");
  return output;
}

void GrpcHealthCall::receive(std::string_view bytes) {
  if (result_) return;
  const ssize_t read =
      nghttp2_session_mem_recv(session_, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  if (read < 0 && !result_) result_ = make_fault("the response is not HTTP/2");
}

Status GrpcHealthCall::evaluate_response() const {
  constexpr int64_t kNotFound = 5;
  constexpr int64_t kUnimplemented = 12;
  constexpr int32_t kServing = 1;
  if (http_status_ != 200) return make_fault("HTTP status {}", http_status_);
  if (!grpc_status_) return make_fault("the response is not gRPC");
  if (*grpc_status_ == kNotFound) return make_fault("the server does not know the service");
  if (*grpc_status_ == kUnimplemented) return make_fault("the server has no health service");
  if (*grpc_status_ != 0) return make_fault("gRPC status {}", *grpc_status_);
  const std::optional<int32_t> status = serving_status(response_);
  if (!status) return make_fault("the response is malformed");
  return *status == kServing ? ok_status() : make_fault("not serving");
}

}  // namespace paddock::agent
