#include "client/program/shell/ensemble/config_text.h"

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "protocol/membership/membership_lines.h"

namespace paddock::client::shell {
namespace {

// Cuts at the first `separator`; without one everything is in front.
std::string_view cut(std::string_view& rest, char separator) {
  const size_t end = rest.find(separator);
  const std::string_view front = rest.substr(0, end);
  rest = end == rest.npos ? std::string_view() : rest.substr(end + 1);
  return front;
}

std::optional<ConfigServer> parse_server(std::string_view id, std::string_view line) {
  const auto member = zab::parse_server_line(ServerId{0}, line);
  if (!member) return std::nullopt;
  ConfigServer server{
      std::string(id), member->quorum.front().host, member->observer ? "observer" : "participant", {}};
  if (member->client)
    server.client = HostPort{member->client->host, static_cast<uint16_t>(member->client->port)};
  return server;
}

}  // namespace

ConfigText ConfigText::parse(std::string_view text) {
  ConfigText config;
  while (!text.empty()) {
    std::string_view value = trim(cut(text, '\n'));
    const std::string_view key = trim(cut(value, '='));
    if (key == "version") config.version = trim(value);
    if (!key.starts_with("server.")) continue;
    if (auto server = parse_server(key.substr(std::string_view("server.").size()), trim(value)))
      config.servers.push_back(std::move(*server));
  }
  return config;
}

std::string ConfigText::client_text() const {
  std::string hosts;
  for (const ConfigServer& server : servers) {
    if (!server.client) continue;
    hosts += (hosts.empty() ? "" : ",") + to_string(*server.client);
  }
  return version + ' ' + hosts;
}

std::optional<HostPort> ConfigServer::client_address() const {
  const bool wildcard = client && is_wildcard_host(client->host);
  return wildcard ? HostPort{host, client->port} : client;
}

std::vector<HostPort> ConfigText::client_addresses() const {
  std::vector<HostPort> addresses;
  for (const ConfigServer& server : servers) {
    if (const auto address = server.client_address()) addresses.push_back(*address);
  }
  return addresses;
}

}  // namespace paddock::client::shell
