// The text that an HTTP health check reads: its URL and the head of a response. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "client/connect_string.h"
#include "protocol/base/result.h"

namespace paddock::recipes {

struct CheckUrl {
  bool tls = false;
  client::HostPort server;
  std::string authority;   // for the Host header
  std::string target;      // the path and the query, escaped for a request line
  std::string login = {};  // "user:password", decoded; empty: none
};

// Accepts http:// and https://. A fault quotes no part of a login.
Result<CheckUrl> parse_check_url(std::string_view text);
// Where the Location header of a response to `from` points. The result has the login of the location, or else
// that of `from` if keeps_credentials().
Result<CheckUrl> resolve_location(const CheckUrl& from, std::string_view location);
// False if a redirect leads to another host, or from https to http.
bool keeps_credentials(const CheckUrl& from, const CheckUrl& to);

// "host:port". The port is required unless there is a `default_port`.
Result<client::HostPort> parse_check_address(std::string_view text,
                                             std::optional<uint16_t> default_port = std::nullopt);

// True if the two can be sent as a header line.
bool is_valid_header(std::string_view name, std::string_view value);

inline constexpr size_t kMaxResponseHeadBytes = 64 << 10;

struct ResponseHead {
  int status = 0;
  std::string location;
};

// Reads the first head that is not informational (1xx). Returns nothing if `bytes` end before that head does.
Result<std::optional<ResponseHead>> parse_response_head(std::string_view bytes);

}  // namespace paddock::recipes
