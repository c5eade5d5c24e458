// The response of a service to an HTTP health check. No redirect can add a line to the next request.
#include "client/recipes/check_url.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto head = recipes::parse_response_head(fuzz::text_of(data, size));
  fuzz::note(head && head->has_value());
  if (!head || !head->has_value()) return 0;
  const auto next =
      recipes::resolve_location(recipes::parse_check_url("http://a/b/c?d").value(), (*head)->location);
  if (!next) return 0;
  const std::string sent = next->target + next->authority;
  PADDOCK_CHECK(sent.starts_with('/') && sent.find_first_of(" \r\n") == std::string::npos, "it would send {}",
                sent);
  return 0;
}
