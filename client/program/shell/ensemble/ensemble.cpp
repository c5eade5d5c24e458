#include "client/program/shell/ensemble/ensemble.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <set>

#include "client/program/shell/ensemble/config_text.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "protocol/errands/resolver.h"
#include "protocol/jute/codec.h"

namespace paddock::client::shell {
namespace {

using Endpoints = std::set<boost::asio::ip::tcp::endpoint>;

constexpr auto kNamePatience = std::chrono::seconds(1);  // for all of them

// Empty for a name that nobody knows, or has no answer for in time.
std::vector<Endpoints> endpoints_of(const std::vector<HostPort>& servers) {
  boost::asio::io_context io;
  errands::Resolver resolver(io.get_executor());
  std::vector<Endpoints> all(servers.size());
  for (size_t i = 0; i < servers.size(); ++i) {
    resolver.resolve(servers[i].host, servers[i].port,
                     [&endpoints = all[i]](const auto&, const errands::Resolver::Endpoints& found) {
                       endpoints.insert(found.begin(), found.end());
                     });
  }
  io.run_for(kNamePatience);
  return all;
}

bool meet(const Endpoints& some, const Endpoints& others) {
  return std::ranges::any_of(some, [&](const auto& one) { return others.contains(one); });
}

}  // namespace

std::vector<std::optional<size_t>> same_endpoints(const std::vector<HostPort>& given,
                                                  const std::vector<HostPort>& addresses) {
  const std::vector<Endpoints> known = endpoints_of(given);
  const std::vector<Endpoints> wanted = endpoints_of(addresses);
  std::vector<std::optional<size_t>> matches(addresses.size());
  for (size_t i = 0; i < addresses.size(); ++i) {
    for (size_t j = 0; j < given.size() && !matches[i]; ++j) {
      if (given[j] == addresses[i] || meet(wanted[i], known[j])) matches[i] = j;
    }
  }
  return matches;
}

Outcome<NodeData> ask_for_config(Shell& shell, OpCode type, const std::string& body) {
  const auto reply = shell.zk().call<std::string>(
      [=](Client& client, Callback<std::string> done) { client.raw(type, body, std::move(done)); });
  if (!reply) return {reply.err, {}};
  const auto record = jute::decoded<GetDataResponse>(reply.value);
  if (!record) return {ErrorCode::marshalling_error, {}};
  return {ErrorCode::ok, {std::string(record->data.view()), record->data.is_null(), record->stat}};
}

Outcome<NodeData> read_config(Shell& shell) {
  return ask_for_config(shell, OpCode::get_data, jute::encoded(PathWatchRequest{kConfigPath, false}));
}

ServerList locate_servers(Shell& shell) {
  const std::vector<HostPort> given = parse_connect_string(shell.options().servers).value().hosts;
  ServerList list{given, {}};
  const auto config = read_config(shell);
  if (!config) return list;
  const auto members = ConfigText::parse(config.value.data).servers;
  if (members.empty()) return list;
  // The server that was given may be configured under another name, and must not be listed twice.
  std::set<std::string> known_ids;
  size_t without_id = 0;
  for (const reports::ServerReport& report : fetch_reports(given, shell.options().connection.transport)) {
    if (report.id) known_ids.insert(std::to_string(*report.id));
    without_id += report.id ? 0 : 1;
  }
  std::vector<std::string> ids;
  std::vector<HostPort> addresses;
  for (const ConfigServer& member : members) {
    if (known_ids.contains(member.id)) continue;
    ids.push_back(member.id);
    // Most zoo.cfg name no ports of clients beside the servers: then it is the same one everywhere.
    addresses.push_back(member.client_address().value_or(HostPort{member.host, given.front().port}));
  }
  const auto matches = same_endpoints(given, addresses);
  for (size_t i = 0; i < addresses.size(); ++i) {
    if (matches[i] || std::ranges::count(list.addresses, addresses[i]) > 0 ||
        !shell.admit_member(addresses[i])) {
      list.unlocated.push_back(ids[i]);
    } else {
      list.addresses.push_back(addresses[i]);
    }
  }
  // The given servers that reported no id may be these members.
  if (list.unlocated.size() <= without_id) list.unlocated.clear();
  return list;
}

std::vector<HostPort> all_servers(Shell& shell) {
  return locate_servers(shell).addresses;
}

}  // namespace paddock::client::shell
