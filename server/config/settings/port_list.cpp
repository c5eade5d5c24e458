#include "server/config/settings/port_list.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "protocol/base/host_port.h"

namespace paddock {
namespace {

using Audience = Port::Audience;

// 0 means "no limit" for all of these keys.
template <class Number>
void declare_limit(Port& port, config::KeyName key, Number value) {
  if (value > 0) port.limits.push_back(fmt::format("{}={}", key.name, value));
}

void declare_client_ports(const Settings& settings, const PortFacts& facts, std::vector<Port>& ports) {
  const net::ClientServerOptions& options = settings.clients;
  const auto declare = [&](Port port) {
    port.counter = "zookeeper";
    // Every connection has an identity of the scheme ip.
    const std::vector<std::string>& schemes = settings.zookeeper.access.required_schemes;
    if (!schemes.empty() && std::ranges::count(schemes, "ip") == 0)
      port.logins.push_back(fmt::format("{} login", fmt::join(schemes, " or ")));
    declare_limit(port, "maxClientCnxns", options.max_per_address);
    declare_limit(port, "maxCnxns", options.max_total);
    declare_limit(port, "jute.maxbuffer", options.max_frame);
    declare_limit(port, "paddock.maxConnectsPerSecond", options.max_connects_per_second);
    declare_limit(port, "paddock.maxAuthFailuresPerMinute", settings.zookeeper.limits.auth_failures);
    ports.push_back(std::move(port));
  };
  if (options.port >= 0) {
    Port port{"client", "clientPort", options.address, options.port};
    if (settings.replica.engine.reconfig_enabled && facts.self != nullptr && facts.self->client) {
      port.host = facts.self->client->host;
      port.number = facts.self->client->port;
    }
    if (options.unified) port.tls = options.tls;
    declare(std::move(port));
  }
  if (options.secure_port >= 0) {
    Port port{"secure_client", "secureClientPort", options.secure_address, options.secure_port};
    port.tls = options.tls;
    port.accepts_plaintext = false;
    declare(std::move(port));
  }
}

void declare_peer_ports(const Settings& settings, const PortFacts& facts, std::vector<Port>& ports) {
  if (!settings.peers) return;
  const PeerSettings& peers = *settings.peers;
  const net::LearnerLinksOptions& learners = peers.learners;
  const auto declare = [&](Port port) {
    if (!learners.listen_host.empty()) port.host = learners.listen_host;
    if (learners.listen_on_all) port.host.clear();
    const auto is_same = [&](const Port& other) {
      return other.name == port.name && other.host == port.host && other.number == port.number;
    };
    if (std::ranges::any_of(ports, is_same)) return;
    if (peers.security) {
      port.tls = peers.security->tls;
      port.accepts_plaintext = peers.security->accepts_plain;
    }
    if (peers.logins && peers.logins->demands) port.logins.emplace_back("sasl login");
    ports.push_back(std::move(port));
  };
  const auto quorum = facts.self != nullptr ? peer_addresses(facts.self->quorum) : learners.own;
  const auto election = facts.self != nullptr ? peer_addresses(facts.self->election) : peers.election.own;
  const int32_t mapped = peers.election.listen_port;
  const char* const key = mapped != 0 ? "paddock.peerListenPort" : "server.N";
  for (const net::PeerAddress& own : quorum)
    declare({"quorum", key, own.host, mapped != 0 ? mapped : own.port, Audience::peers, "learners"});
  const Audience electors = peers.shares_port ? Audience::optional : Audience::peers;
  for (const net::PeerAddress& own : election)
    declare({"election", "server.N", own.host, own.port, electors, "election"});
  const int32_t master_port = settings.replica.engine.observer_master_port;
  if (master_port <= 0) return;
  for (const net::PeerAddress& own : quorum)
    declare({"observer_master", "observerMasterPort", own.host, master_port, Audience::optional, "learners"});
}

void declare_discovery_ports(const Settings& settings, std::vector<Port>& ports) {
  const discovery::DiscoveryOptions& options = settings.discovery;
  if (options.http_port != 0) {
    Port port{"discovery_http", "paddock.discovery.httpPort", options.address, options.http_port};
    port.counter = "paddock_discovery_http_requests";
    declare_limit(port, "paddock.discovery.maxWaitingQueries", options.max_waiting_queries);
    declare_limit(port, "paddock.discovery.maxStaleMs", options.max_stale_ms);
    ports.push_back(std::move(port));
  }
  if (options.dns_port != 0) {
    Port port{"discovery_dns", "paddock.discovery.dnsPort", options.address, options.dns_port};
    port.counter = "paddock_discovery_dns_queries";
    declare_limit(port, "paddock.discovery.maxStaleMs", options.max_stale_ms);
    ports.push_back(std::move(port));
  }
}

void declare_operator_ports(const Settings& settings, std::vector<Port>& ports) {
  const auto declare = [&](const char* name, const char* setting, const http::HttpPort& options) {
    ports.push_back(
        {name, setting, options.address, options.port, Audience::optional, name, options.tls, options.plain});
  };
  const AdminSettings& admin = settings.admin;
  if (admin.commands) {
    declare("admin", "admin.serverPort", *admin.commands);
    declare_limit(ports.back(), "admin.idleTimeout", admin.commands->idle_ms);
    declare_limit(ports.back(), "paddock.maxAuthFailuresPerMinute", settings.zookeeper.limits.auth_failures);
  }
  if (admin.metrics) declare("metrics", "metricsProvider.httpPort", *admin.metrics);
  if (admin.secure_metrics) declare("secure_metrics", "metricsProvider.httpsPort", *admin.secure_metrics);
}

void declare_etcd_ports(const Settings& settings, const PortFacts& facts, std::vector<Port>& ports) {
  if (!settings.etcd.port) return;
  using Transport = etcd::port::ListenerOptions::Transport;
  const etcd::port::ServerOptions& options = *settings.etcd.port;
  for (const etcd::port::ListenerOptions& listener : options.listeners) {
    Port port{listener.is_status_only ? "etcd_metrics" : "etcd", listener.setting, listener.address,
              listener.port};
    port.counter = "paddock_etcd_calls_total";
    if (listener.transport != Transport::plain) port.tls = options.tls;
    port.accepts_plaintext = listener.transport != Transport::tls;
    declare_limit(port, "paddock.etcd.maxConnections", options.max_connections);
    if (!listener.is_status_only) {
      if (facts.has_etcd_users) port.logins.emplace_back("etcd user");
      declare_limit(port, "paddock.etcd.maxStreams", options.limits.max_streams);
      declare_limit(port, "paddock.etcd.maxRequestBytes", settings.etcd.service.max_request_bytes);
      declare_limit(port, "paddock.maxAuthFailuresPerMinute", settings.zookeeper.limits.auth_failures);
    }
    ports.push_back(std::move(port));
  }
}

std::string joined_or_none(const std::vector<std::string>& words) {
  return words.empty() ? "none" : fmt::format("{}", fmt::join(words, ", "));
}

}  // namespace

bool Port::requires_certificate() const {
  return tls && !accepts_plaintext && tls->peer_certificate == net::TlsOptions::PeerCertificate::demanded;
}

reports::PortReport Port::report() const {
  std::vector<std::string> access = logins;
  if (requires_certificate()) {
    const char* const without_store =
        tls->is_for_peers ? "certificate of a system CA" : "certificate (no CA is trusted)";
    access.insert(access.begin(), tls->trusted.location.empty() ? without_store : "certificate");
  }
  const char* const mode = accepts_plaintext ? "optional" : "required";
  return {.name = std::string(name),
          .setting = setting,
          .address = join_host_port(host.empty() ? "0.0.0.0" : host, number),
          .tls = tls ? mode : "off",
          .access = joined_or_none(access),
          .limits = joined_or_none(limits),
          .stores = tls ? tls->prefix : ""};
}

std::vector<Port> ports_of(const Settings& settings, const PortFacts& facts) {
  std::vector<Port> ports;
  declare_client_ports(settings, facts, ports);
  declare_peer_ports(settings, facts, ports);
  declare_discovery_ports(settings, ports);
  declare_operator_ports(settings, ports);
  declare_etcd_ports(settings, facts, ports);
  return ports;
}

}  // namespace paddock
