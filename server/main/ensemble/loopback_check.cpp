#include "server/main/ensemble/loopback_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "protocol/base/host_port.h"

namespace paddock {

LoopbackCheck::LoopbackCheck(const net::ElectionMeshOptions& options, zab::Membership membership)
    : self_(options.self),
      membership_(std::move(membership)),
      host_(options.listen_host),
      has_listen_address_(!host_.empty()) {
  const auto own = membership_.members.find(self_);
  if (host_.empty() && own != membership_.members.end() && own->second.election.size() == 1)
    host_ = own->second.election.front().host;
  if (options.listen_on_all || is_wildcard_host(host_)) host_.clear();
}

std::optional<ServerId> LoopbackCheck::remote_voter(const Lookup& lookup) const {
  const auto is_local = [](const auto& address) { return address.is_loopback() || address.is_unspecified(); };
  for (const auto& [id, member] : membership_.members) {
    if (id == self_ || member.observer || member.election.empty()) continue;
    const std::string& host = member.election.front().host;
    boost::system::error_code is_name;
    const auto number = boost::asio::ip::make_address(host, is_name);
    const auto addresses = is_name ? lookup(host) : std::vector{number};
    if (!addresses.empty() && std::ranges::none_of(addresses, is_local)) return id;
  }
  return std::nullopt;
}

reports::LoopbackReport LoopbackCheck::report(const errands::Resolver::Endpoints& own,
                                              ServerId remote) const {
  const std::string address = own.front().address().to_string();
  reports::LoopbackReport report;
  report.problem =
      fmt::format("listens for its peers only on the loopback address {}{}, so server {} cannot reach it",
                  address, host_ == address ? "" : ", to which " + host_ + " resolves", remote.value);
  if (has_listen_address_) {
    report.remedy =
        "Set paddock.peerListenAddress=0.0.0.0, or that host in etcd's --listen-peer-urls, and restart it.";
  } else {
    const bool is_literal = host_ == address || host_ == "localhost";
    report.remedy = fmt::format("Add quorumListenOnAllIPs=true to its zoo.cfg, or {}. Then restart it.",
                                is_literal ? fmt::format("put its network address in server.{}", self_.value)
                                           : fmt::format("give {} its network address in /etc/hosts", host_));
  }
  return report;
}

bool is_only_loopback(const errands::Resolver::Endpoints& endpoints) {
  return !endpoints.empty() && std::ranges::all_of(endpoints, [](const auto& endpoint) {
    return endpoint.address().is_loopback();
  });
}

}  // namespace paddock
