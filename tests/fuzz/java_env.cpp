// java.env. No option that depends on a shell reaches the server.
#include "server/config/java_env.h"

#include "protocol/base/result.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  config::ShellVariables variables([](const std::string&) { return std::string(); });
  std::vector<std::string> remarks;
  config::read_java_env(fuzz::text_of(data, size), "java.env", variables, remarks);
  fuzz::note(remarks.empty() ? ok_status() : Status(Fault{remarks.back()}));
  PADDOCK_CHECK(variables.get("JVMFLAGS").find('\x01') == std::string::npos, "a flag has an unknown part");
  return 0;
}
