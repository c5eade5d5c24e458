// What tells an orchestrator whether this server lives and whether it serves.
#pragma once

#include <string>
#include <vector>

#include "server/http/messages.h"
#include "server/replica/status.h"

namespace paddock::admin {

struct HealthCheck {
  std::string name;
  std::string trouble;  // empty: it is well
};

// It is ready while it lets clients in; also those of a read-only server, which is only there if it is
// wanted.
std::vector<HealthCheck> readiness(const replica::ServerStatus& status);

// 200 and "ok", or 503. The checks are named one by one if one of them fails, or `verbose` asks for it.
http::Response health_answer(const std::string& name, const std::vector<HealthCheck>& checks, bool verbose);

}  // namespace paddock::admin
