// IsolationAdvice explains a NoAuth that the node's own ACL does not: the client is a reader, or the servers
// have paddock.isolation.
//
// Owner: Shell. It asks the session's server once, at the first refusal that either feature could have
// caused.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/client.h"
#include "protocol/reports/port_report.h"

namespace paddock::client::shell {

class Connection;
class Shell;

inline constexpr const char* kReaderAdvice =
    "a reader can change nothing; use the profile of an application or an administrator";

bool are_of_reader(const std::vector<Identity>& identities);
// Asks the connection's server. Nothing without a complete reply.
std::optional<reports::IsolationReport> isolation_of(Connection& zk, const MakeTransport& transport,
                                                     int64_t timeout_ms);

class IsolationAdvice {
 public:
  // Each returns an empty string if it does not apply. Requires: the shell has a connection.
  std::string for_path(Shell& shell, std::string_view path);
  std::string for_history(Shell& shell, std::string_view path);
  std::string for_purge(Shell& shell, std::string_view path);
  std::string for_quota(Shell& shell);

 private:
  const reports::IsolationReport& settings(Shell& shell);
  bool is_reader(Shell& shell);

  std::string servers_;  // that `settings_` describes
  std::optional<reports::IsolationReport> settings_;
};

}  // namespace paddock::client::shell
