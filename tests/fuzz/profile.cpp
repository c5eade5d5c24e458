// A profile. An accepted one names valid servers, and its file names do not depend on the working directory.
#include "client/cli/profile.h"

#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto settings = client::cli::parse_profile(fuzz::text_of(data, size), "/etc");
  fuzz::note(settings);
  if (!settings) return 0;
  PADDOCK_CHECK(client::parse_connect_string(settings->text("--server")).ok(), "the servers are invalid");
  for (const char* key : {"--ca", "--cert", "--key", "--password-file"})
    PADDOCK_CHECK(settings->text(key, "/").starts_with('/'), "{} is relative", key);
  return 0;
}
