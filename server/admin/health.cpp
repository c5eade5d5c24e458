#include "server/admin/health.h"

#include <fmt/format.h>

#include <algorithm>

namespace paddock::admin {

std::vector<HealthCheck> readiness(const replica::ServerStatus& status) {
  HealthCheck clients{"clients", ""};
  if (!status.serving) {
    clients.trouble = "none is served";
    if (!status.outlook.empty()) clients.trouble += ": " + status.outlook;
  } else if (status.drained) {
    clients.trouble = "the server is drained, to be stopped";
  }
  if (status.quorum_size == 0) return {clients};
  const bool has_role = !status.peer_state.starts_with("looking");
  return {{"quorum", has_role || status.read_only ? "" : "no leader is known"}, clients};
}

http::Response health_answer(const std::string& name, const std::vector<HealthCheck>& checks, bool verbose) {
  const bool well = std::all_of(checks.begin(), checks.end(),
                                [](const HealthCheck& check) { return check.trouble.empty(); });
  std::string text;
  if (verbose || !well) {
    for (const HealthCheck& check : checks) {
      text += check.trouble.empty() ? fmt::format("[+]{} ok\n", check.name)
                                    : fmt::format("[-]{} failed: {}\n", check.name, check.trouble);
    }
    text += fmt::format("{} check {}\n", name, well ? "passed" : "failed");
  } else {
    text = "ok";
  }
  return {well ? 200 : 503, "text/plain;charset=utf-8", std::move(text)};
}

}  // namespace paddock::admin
