// The file through which `paddock histories continue` and a running server communicate.
#include "server/recovery/recovery_request.h"

#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(fuzz::text_of(data, size));
  const auto request = recovery::parse_request(text);
  PADDOCK_CHECK(!request || request->extra_revisions >= 0, "a request lowers the revision");
  const auto response = recovery::parse_response(text);
  fuzz::note(response);
  PADDOCK_CHECK(!request || !response, "a request passes for a response");
  return 0;
}
