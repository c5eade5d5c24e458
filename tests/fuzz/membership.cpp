// A configuration of an ensemble, as a dynamic file, /zookeeper/config or a notification carries it.
#include "protocol/membership/membership_lines.h"
#include "server/zab/membership/reconfig.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = fuzz::text_of(data, size);
  zab::version_in(text);
  // The leader plans a reconfiguration before it checks the client's rights.
  const zab::ReconfigRequest request{std::string(text), std::nullopt, std::nullopt, -1};
  const auto plan = zab::plan_membership(zab::membership_of_one(ServerId{0}), request, false, Zxid{1});
  fuzz::note(plan.err == ErrorCode::ok, "joining");
  const auto parsed = zab::parse_membership(text);
  fuzz::note(parsed);
  if (!parsed.ok()) return 0;
  PADDOCK_CHECK(zab::version_in(text) == parsed->version, "two versions in one text");
  const auto again = zab::parse_membership(parsed->to_text());
  PADDOCK_CHECK(again.ok(), "what we write cannot be read: {}", again.ok() ? "" : again.fault().message);
  PADDOCK_CHECK(again->to_text() == parsed->to_text(), "{} is read as {}", parsed->to_text(),
                again->to_text());
  return 0;
}
