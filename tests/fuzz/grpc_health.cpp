// What a service sends to a gRPC health check.
#include "client/program/agent/grpc_health.h"

#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes = fuzz::text_of(data, size);
  agent::GrpcHealthCall call("host:1", false, "web");
  call.take_output();
  for (const std::string_view part : {bytes.substr(0, size / 2), bytes.substr(size / 2)}) {
    call.receive(part);
    call.take_output();
  }
  const std::optional<Status>& result = call.result();
  fuzz::note(result.value_or(make_fault("no result")));
  if (result && !*result) PADDOCK_CHECK(result->fault().message.size() < 64, "the reason quotes the server");
  return 0;
}
