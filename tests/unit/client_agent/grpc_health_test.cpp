#include "client/program/agent/grpc_health.h"

#include <catch2/catch.hpp>

namespace paddock::agent {
namespace {

std::string http2_frame(char type, char flags, char stream, const std::string& payload) {
  return std::string{0, 0, static_cast<char>(payload.size()), type, flags, 0, 0, 0, stream} + payload;
}

// The response arrives byte by byte.
std::string health_after(const std::string& message, char grpc_status) {
  const std::string data = std::string{0, 0, 0, 0, static_cast<char>(message.size())} + message;
  const std::string trailer = std::string{0, 11} + "grpc-status\1" + grpc_status;
  GrpcHealthCall call("host:1", false, "web");
  CHECK(call.take_output().ends_with("\5\n\3web"));
  for (const char byte : http2_frame(4, 0, 0, "") + http2_frame(1, 4, 1, "\x88") +
                             http2_frame(0, 0, 1, data) + http2_frame(1, 5, 1, trailer)) {
    REQUIRE_FALSE(call.result().has_value());
    call.receive({&byte, 1});
  }
  const Status result = call.result().value_or(Fault{"running"});
  return result ? "passing" : result.fault().message;
}

TEST_CASE("a gRPC check passes only with SERVING and the status OK") {
  CHECK(health_after("\x08\x01", '0') == "passing");
  CHECK(health_after("\x10\x02\x08\x01", '0') == "passing");
  CHECK(health_after("\x08\x02", '0') == "not serving");
  CHECK(health_after("", '0') == "not serving");
  CHECK(health_after("\x08", '0') == "the response is malformed");
  CHECK(health_after("\x08\x01", '7') == "gRPC status 7");
}

}  // namespace
}  // namespace paddock::agent
