// The target of a request to the HTTP port of service discovery. It is also read as the leader's list of
// voters.
#include "server/discovery/consul/query.h"
#include "server/discovery/voter_monitor.h"
#include "server/http/target.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::set<ServerId> dead;
  catalog::VoterMonitor::read_answer(fuzz::text_of(data, size), dead);
  const auto target = http::parse_target(fuzz::text_of(data, size));
  if (!target) return 0;
  const auto parsed = catalog::parse_query("GET", *target, "dc1");
  fuzz::note(std::holds_alternative<catalog::Query>(parsed));
  if (const auto* query = std::get_if<catalog::Query>(&parsed)) {
    PADDOCK_CHECK(query->wait_ms > 0 && query->wait_ms <= catalog::kMaxWaitMs, "it waits {} ms",
                  query->wait_ms);
  } else {
    const auto& refusal = std::get<http::Response>(parsed);
    PADDOCK_CHECK(refusal.status >= 400 && !refusal.body.empty(), "a refusal has status {}", refusal.status);
  }
  return 0;
}
