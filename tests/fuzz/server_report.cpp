// Answers to `srvr`: whatever a server says, it is judged.
#include "protocol/reports/server_report.h"

#include <algorithm>

#include "protocol/reports/health.h"
#include "protocol/reports/replica_comparison.h"
#include "protocol/reports/voters.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = fuzz::text_of(data, size);
  const size_t half = size / 2;
  std::vector<reports::ServerReport> reports = {reports::parse_srvr("a", text),
                                                reports::parse_srvr("b", text.substr(0, half)),
                                                reports::parse_srvr("c", text.substr(half))};
  for (const reports::ServerReport& report : reports)
    PADDOCK_CHECK(report.mode.empty() != report.error.empty(), "neither a report nor the reason for none");
  reports::complete_from_leader(reports);
  fuzz::note(reports.front().error.empty());
  reports::summary_of(reports, reports::check_ensemble(reports, reports.front().membership));
  reports::fault_tolerance(reports, reports.front().membership);
  reports::check_stop(reports, reports.front().membership, ServerId{1}, 1000);
  std::vector<reports::Replica> replicas(reports.size());
  for (size_t i = 0; i < replicas.size(); ++i) {
    replicas[i].index = i;
    // The leader's list of learners can add any number of reports.
    replicas[i].digests = reports::parse_digests(text.substr(std::min(i * half, size)));
  }
  reports::parse_mismatch_count(text);
  reports::compare_replicas(reports, replicas);
  return 0;
}
