// Tells the load of a server: who asks for what, and which requests were slow. The HTTP commands and the
// shell get the same objects.
//
// Reports as those of command_reports.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/admin/command_reports.h"
#include "server/http/messages.h"

namespace paddock::admin {

// The default of the parameter `count`.
inline constexpr int64_t kUsualRows = 10;
inline constexpr int64_t kUsualEvents = 100;

// Tells nothing but why.
Report refusal_of(std::string fault);

// Empty: the request's parameters can be understood.
std::string fault_in_ranking(const http::Target& asked);

// These four hide what the caller may not see (redaction.h).
Report report_top(const ServerView& view, const http::Target& asked, const Caller& caller);
Report report_slow_requests(const ServerView& view, const http::Target& asked, const Caller& caller);
Report report_events(const ServerView& view, const http::Target& asked, const Caller& caller);
Report report_limits(const ServerView& view, const Caller& caller);

// Empty: the parameters of `events` are valid.
std::string fault_in_events(const http::Target& asked);

// For the bodies of the two commands below. Empty: nothing is wrong.
std::string fault_in_new_limit(const std::string& body);
std::string fault_in_old_limit(const std::string& body);
// Require: a body without a fault. `address`: who asks.
Report add_limit(ServerView& view, const std::string& body, const std::string& address);
Report remove_limit(ServerView& view, const std::string& body, const std::string& address);

// A JSON object, or nothing, as the parameters of a request. The fault says why it is neither.
Result<http::Target> target_of(const std::string& parameters);
http::Target target_in(const Json& object);
// One of the above for an operator's tool that has proved its rights. `parameters`: as of target_of().
Report report_for_operator(ServerView& view, const std::string& command, const std::string& parameters,
                           const Caller& caller);

// The names that make the load of the last minute, for Prometheus: few, because each is a series of its own
// there.
std::vector<Metric> top_metrics(const insight::Samples& minute);

}  // namespace paddock::admin
