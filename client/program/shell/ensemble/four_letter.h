// Sends a four-letter word to several servers at once, and blocks until all have responded or timed out.
#pragma once

#include <string>
#include <vector>

#include "client/connect_string.h"
#include "client/transport.h"
#include "protocol/base/result.h"
#include "protocol/reports/server_report.h"

namespace paddock::client::shell {

inline constexpr int64_t kWordTimeoutMs = 5000;

struct WordReply {
  std::string text;
};

// One result for each address. An error names the server and the cause. `transport`: null for TCP.
std::vector<Result<WordReply>> ask_servers(const std::vector<HostPort>& addresses, const std::string& word,
                                           const MakeTransport& transport,
                                           int64_t timeout_ms = kWordTimeoutMs);

std::vector<reports::ServerReport> fetch_reports(const std::vector<HostPort>& addresses,
                                                 const MakeTransport& transport,
                                                 int64_t timeout_ms = kWordTimeoutMs);

}  // namespace paddock::client::shell
