// A file of the agent's --config-dir, in HCL or JSON. It loads, or its error names one of its lines.
#include "client/program/agent/local_documents.h"
#include "protocol/base/text.h"
#include "protocol/config/text_file.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
using namespace paddock::agent;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(fuzz::text_of(data, size));
  for (const char* path : {"a.hcl", "a.json"}) {
    const auto files = parse_service_files({{path, text}});
    fuzz::note(files, path);
    for (const std::string& message : files ? files->warnings : std::vector{files.fault().message}) {
      const int64_t line = parse_number(split(message, ':').at(1)).value_or(0);
      PADDOCK_CHECK(message.starts_with(path) && line >= 1 && line <= 1 + config::line_ends(text, size),
                    "the message names no line: {}", message);
    }
    if (!files) continue;
    LocalServices local({"host", "11111111-2222-3333-4444-555555555555", "10.0.0.1", "dc1", "1"});
    PADDOCK_CHECK(local.apply_files(*files, {}).ok(), "valid files cannot be applied");
    const std::string checks = list_checks(local).body;
    PADDOCK_CHECK(local.apply_files(*files, {}).ok() && list_checks(local).body == checks,
                  "a reload has changed the checks");
  }
  return 0;
}
