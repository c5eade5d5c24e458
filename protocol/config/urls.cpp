#include "protocol/config/urls.h"

#include <arpa/inet.h>

#include <algorithm>
#include <set>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::config {

std::string Url::text() const {
  return (has_tls ? "https://" : "http://") + join_host_port(host, port);
}

bool is_host(std::string_view text) {
  const auto is_name = [](std::string_view name) {
    return !name.empty() &&
           to_lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") == std::string::npos;
  };
  if (text.find(':') == std::string_view::npos) return is_name(text);
  const size_t zone = text.find('%');
  const std::string address(text.substr(0, zone));
  in6_addr parsed{};
  return address.find('\0') == std::string::npos && inet_pton(AF_INET6, address.c_str(), &parsed) == 1 &&
         (zone == std::string_view::npos || is_name(text.substr(zone + 1)));
}

Result<Url> parse_url(std::string_view text) {
  const size_t end = text.find("://");
  const std::string scheme = to_lower(text.substr(0, text.find(':')));
  if (scheme == "unix" || scheme == "unixs") return make_fault("'{}': Unix sockets are not supported", text);
  if (end != scheme.size() || (scheme != "http" && scheme != "https"))
    return make_fault("'{}' does not begin with http:// or https://", text);
  std::string_view rest = text.substr(end + 3);
  if (rest.ends_with('/')) rest.remove_suffix(1);
  const auto address = split_host_port(rest);
  const auto port = address && address->port ? parse_port_number(*address->port) : std::nullopt;
  if (!port) return make_fault("'{}' does not have the form {}://host:port", text, scheme);
  if (!address->host.empty() && !is_host(address->host))
    return make_fault("'{}': '{}' is not a host name or an IP address", text, address->host);
  return Url{scheme == "https", std::string(address->host), *port};
}

Result<std::vector<Url>> parse_urls(std::string_view text) {
  std::vector<Url> urls;
  std::set<Url> seen;
  for (const std::string_view part : parts_of(text, ',')) {
    auto url = parse_url(part);
    if (!url) return url.fault();
    if (seen.insert(*url).second) urls.push_back(std::move(*url));
  }
  return urls;
}

}  // namespace paddock::config
