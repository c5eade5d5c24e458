// The URLs of etcd's settings, such as https://host:2379. Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::config {

struct Url {
  bool has_tls = false;  // https
  std::string host;      // without brackets; empty in http://:2379
  int32_t port = 0;

  std::string text() const;
  friend auto operator<=>(const Url&, const Url&) = default;
};

// Whether the text has the form of a host name, or of an IP address without brackets.
bool is_host(std::string_view text);

// A URL must have the scheme http or https and a port. It may end with a slash. A fault quotes it.
Result<Url> parse_url(std::string_view text);
// A comma-separated list, which may be empty. Keeps the order and drops repetitions.
Result<std::vector<Url>> parse_urls(std::string_view text);

}  // namespace paddock::config
