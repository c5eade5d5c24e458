#include "server/admin/probes.h"

#include <fmt/format.h>

#include <algorithm>

namespace paddock::admin {

std::vector<ProbeCheck> readiness(const replica::ServerStatus& status,
                                  const std::vector<reports::Finding>& findings) {
  ProbeCheck clients{"clients", ""};
  const auto cause = std::ranges::find_if(findings, &reports::Finding::rejects_clients);
  if (cause != findings.end() && cause->what == reports::Condition::drained) {
    clients.failure = "the server is drained for maintenance";
  } else if (cause != findings.end()) {
    clients.failure = "none is served" + (status.outlook.empty() ? "" : ": " + status.outlook);
  }
  if (status.quorum_size == 0) return {clients};
  const bool has_role = !status.peer_state.starts_with("looking");
  if (status.read_only) return {{"quorum", "the server is in read-only mode"}, clients};
  if (status.is_unverified) return {{"quorum", status.outlook}, clients};
  return {{"quorum", has_role ? "" : "no leader is known"}, clients};
}

http::Response probe_response(const std::string& name, const std::vector<ProbeCheck>& checks, bool verbose) {
  const bool passed = std::all_of(checks.begin(), checks.end(),
                                  [](const ProbeCheck& check) { return check.failure.empty(); });
  std::string text;
  if (verbose || !passed) {
    for (const ProbeCheck& check : checks) {
      text += check.failure.empty() ? fmt::format("[+]{} ok\n", check.name)
                                    : fmt::format("[-]{} failed: {}\n", check.name, check.failure);
    }
    text += fmt::format("{} check {}\n", name, passed ? "passed" : "failed");
  } else {
    text = "ok";
  }
  return {passed ? 200 : 503, "text/plain;charset=utf-8", std::move(text)};
}

}  // namespace paddock::admin
