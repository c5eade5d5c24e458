#include "client/connect_string.h"

#include "protocol/base/host_port.h"
#include "protocol/base/paths.h"
#include "protocol/base/text.h"

namespace paddock::client {
namespace {

Result<HostPort> parse_host(std::string_view server) {
  const bool has_brackets = server.starts_with('[');
  if (has_brackets && server.find(']') == std::string_view::npos)
    return make_fault("'{}' lacks the closing ']'", server);
  const auto parts = split_host_port(server);
  if (!parts) return make_fault("'{}' is not HOST:PORT", server);
  const auto [host, digits] = *parts;
  if (!has_brackets && digits && digits->find(':') != std::string_view::npos)
    return make_fault("'{}' holds several ':'; write an IPv6 address in brackets, as in [::1]:2181", server);
  if (host.empty()) return make_fault("'{}' names no host", server);
  if (!digits) return HostPort{std::string(host), kDefaultPort};
  const uint16_t port = parse_port_number(*digits).value_or(0);
  if (port == 0) return make_fault("'{}' in '{}' is not a port (1 to 65535)", *digits, server);
  return HostPort{std::string(host), port};
}

}  // namespace

std::string to_string(const HostPort& address) {
  return join_host_port(address.host, address.port);
}

Result<ConnectString> parse_connect_string(std::string_view text) {
  ConnectString parsed;
  const size_t slash = text.find('/');
  if (const size_t scheme = text.find("://"); scheme != std::string_view::npos && scheme + 1 == slash) {
    const size_t begin = text.rfind(',', scheme) + 1;  // 0 without a comma
    return make_fault("'{}' is a URL; write HOST:PORT without '{}'", text.substr(begin),
                      text.substr(begin, scheme + 3 - begin));
  }
  std::string_view servers = text.substr(0, slash);
  if (slash != std::string_view::npos && text.substr(slash) != "/") {
    parsed.chroot = text.substr(slash);
    if (!is_valid_path(parsed.chroot)) return make_fault("'{}' is not a valid chroot path", parsed.chroot);
  }
  while (!servers.empty()) {
    const size_t comma = servers.find(',');
    const std::string_view server = trim(servers.substr(0, comma), " ");
    servers = comma == std::string_view::npos ? std::string_view() : servers.substr(comma + 1);
    if (server.empty()) continue;
    auto host = parse_host(server);
    if (!host && server.find_first_of("; ") != std::string_view::npos)
      return make_fault("'{}' is not HOST:PORT; separate servers with commas", server);
    if (!host) return host.fault();
    parsed.hosts.push_back(std::move(host).value());
  }
  if (parsed.hosts.empty()) return make_fault("'{}' names no server; write HOST:PORT[,HOST:PORT...]", text);
  return parsed;
}

}  // namespace paddock::client
