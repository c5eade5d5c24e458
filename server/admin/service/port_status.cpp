#include "server/admin/service/port_status.h"

#include <algorithm>
#include <set>
#include <utility>

#include "server/admin/details.h"
#include "server/admin/service/etcd_key_access.h"
#include "server/config/settings/isolation_settings.h"
#include "server/etcd/auth/authentication.h"
#include "server/logging/logger.h"
#include "server/net/address_watch.h"
#include "server/net/tls/certificate_registry.h"
#include "server/net/tls/revocation_registry.h"
#include "server/system/clock.h"
#include "znode/acls/acl.h"

namespace paddock {
namespace {

bool has_tls_port(const std::vector<reports::PortReport>& ports) {
  return std::ranges::any_of(ports, [](const reports::PortReport& port) { return port.tls != "off"; });
}

bool are_services_hidden(const discovery::DiscoveryOptions& options, const znode::State& state) {
  if (!options.is_enabled()) return false;
  const znode::NodeIndex base = state.tree().find(options.base_path);
  return base != znode::kNoNode && !znode::allows(state.acls().list(state.tree().content(base).acl),
                                                  client::kPermRead, znode::kNobody, state.options());
}

bool authenticates_clients(const Settings& settings) {
  const zookeeper::AccessOptions& access = settings.zookeeper.access;
  const std::optional<net::TlsOptions>& tls = settings.clients.tls;
  const bool takes_certificates = tls && tls->peer_certificate != net::TlsOptions::PeerCertificate::ignored;
  return !settings.znode.super_digest.empty() || access.sasl || !access.required_schemes.empty() ||
         takes_certificates;
}

bool is_root_open(const znode::State& state) {
  znode::Options options = state.options();
  options.skip_acl = false;  // that is a finding of its own
  return znode::allows(state.acls().list(state.tree().acl(znode::kRoot)),
                       client::kPermAll & ~client::kPermRead, znode::kNobody, options);
}

}  // namespace

const PortStatus::HttpPortState* PortStatus::http_state(std::string_view name) const {
  if (name == "admin") return &admin_port;
  if (name == "metrics") return &metrics_port;
  return name == "secure_metrics" ? &secure_metrics_port : nullptr;
}

// The server does not start without the other ports.
bool PortStatus::is_up(const Port& port) const {
  if (const HttpPortState* const http = http_state(port.name)) return http->number != 0;
  if (port.name == "election") return parts_.peers->port_states().is_election_port_up;
  const bool is_leading = parts_.replica.engine().status().role() == zab::Role::leading;
  if (port.name == (is_leading ? "quorum" : "observer_master"))
    return parts_.peers->port_states().is_learner_port_up;
  return true;
}

// A front end's counter is the name of one of its metrics.
int64_t PortStatus::requests(std::string_view counter, const std::vector<admin::Metric>& front_ends) const {
  if (const HttpPortState* const http = http_state(counter)) return http->requests;
  if (counter == "election") return parts_.peers->port_states().election_messages;
  if (counter == "learners") return parts_.peers->port_states().learner_packets;
  if (counter == "zookeeper") {
    const replica::ServerStatus status = parts_.replica.status(now());
    int64_t count = 0;
    for (const auto& [operation, times] : status.stats.latencies_us) {
      if (!operation.starts_with("etcd_")) count += times.count();
    }
    return count;
  }
  const auto metric = std::ranges::find(front_ends, counter, &admin::Metric::name);
  return metric == front_ends.end() ? 0 : std::get<int64_t>(metric->value);
}

std::vector<reports::PortReport> PortStatus::list() const {
  PortFacts facts{.has_etcd_users = etcd::is_auth_enabled(parts_.replica.state())};
  if (parts_.peers != nullptr) {
    const auto& members = parts_.replica.engine().status().configs().committed().members;
    const auto self = members.find(ServerId{parts_.settings.server_id});
    if (self != members.end()) facts.self = &self->second;
  }
  std::vector<admin::Metric> front_ends;
  parts_.add_front_end_metrics(front_ends);
  std::set<std::string_view> counted;
  std::set<std::string> down_hosts;
  for (net::BoundHost& bound : net::bound_hosts()) {
    if (bound.is_down) down_hosts.insert(std::move(bound.host));
  }
  std::vector<reports::PortReport> list;
  for (Port& port : ports_of(parts_.settings, facts)) {
    if (port.number == 0) {
      if (const HttpPortState* const http = http_state(port.name)) port.number = http->number;
      if (port.name == "client") port.number = parts_.clients.port();
      if (port.name == "secure_client") port.number = parts_.clients.secure_port();
    }
    reports::PortReport& report = list.emplace_back(port.report());
    report.is_up = is_up(port) && !down_hosts.contains(port.host);
    if (counted.insert(port.counter).second) report.requests = requests(port.counter, front_ends);
  }
  return list;
}

reports::PortsReport PortStatus::report() const {
  std::vector<reports::CertificateReport> certificates;
  for (net::CertificateEnd& end : net::loaded_certificates())
    certificates.push_back({std::move(end.setting), std::move(end.subject), end.seconds});
  reports::PortsReport report{list(), reports::most_urgent_certificates(std::move(certificates)),
                              open_etcd_key_routes(parts_.settings, parts_.replica.state())};
  if (has_tls_port(report.list)) {
    const net::RevocationStatus status = net::revocation_status();
    report.revocations = reports::RevocationReport{status.checksum, static_cast<int64_t>(status.subjects),
                                                   status.problem, status.latest};
  }
  if (are_services_hidden(parts_.settings.discovery, parts_.replica.state()))
    report.hidden_services = parts_.settings.discovery.base_path;
  report.lacks_session_secret =
      authenticates_clients(parts_.settings) && !parts_.settings.zookeeper.passwords->are_secret();
  report.isolation = isolation_report(parts_.settings);
  // A server that does not serve may have an empty or outdated tree.
  report.isolation.has_open_root = parts_.replica.serving() && is_root_open(parts_.replica.state());
  return report;
}

void PortStatus::add_metrics(std::vector<admin::Metric>& to) const {
  using admin::label;
  using Kind = admin::Metric::Kind;
  const std::vector<reports::PortReport> ports = list();
  for (const reports::PortReport& port : ports) {
    to.push_back({"paddock_port_up", int64_t{port.is_up}, Kind::gauge,
                  fmt::format("{},{},{},{}", label("port", port.name), label("address", port.address),
                              label("tls", port.tls), label("access", port.access))});
  }
  for (const reports::PortReport& port : ports) {
    if (port.requests)
      to.push_back({"paddock_port_requests_total", *port.requests, Kind::counter, label("port", port.name)});
  }
  constexpr double kDay = 86400;
  for (const net::CertificateEnd& end : net::loaded_certificates()) {
    to.push_back({"paddock_certificate_days", static_cast<double>(end.seconds) / kDay, Kind::gauge,
                  label("store", end.setting) + "," + label("subject", end.subject)});
  }
  to.push_back({"paddock_isolation", int64_t{parts_.settings.znode.isolation}});
  to.push_back({"paddock_readers", std::ssize(parts_.settings.zookeeper.access.reader_subjects)});
  if (!has_tls_port(ports)) return;
  const net::RevocationStatus revocations = net::revocation_status();
  to.push_back({"paddock_revoked_subjects", static_cast<int64_t>(revocations.subjects)});
  to.push_back({"paddock_revoked_handshakes_total", revocations.refused_handshakes, Kind::counter});
  to.push_back({"paddock_revoked_connections_total", revocations.closed_connections, Kind::counter});
}

void PortStatus::log_address_changes() {
  const auto before = std::exchange(known_hosts_, {});
  for (const net::BoundHost& bound : net::bound_hosts()) {
    const auto& state = known_hosts_[bound.host] = {bound.address, bound.problem};
    const auto known = before.find(bound.host);
    if (known == before.end() ? bound.problem.empty() : known->second == state) continue;
    if (bound.problem.empty()) {
      logging::info("own_address_available",
                    {{"host", logging::word(bound.host)}, {"address", logging::word(bound.address)}});
    } else {
      logging::warn("own_address_unavailable",
                    {{"host", logging::word(bound.host)}, {"reason", bound.problem}});
    }
  }
}

void PortStatus::tick(Now now) {
  if (now.monotonic < next_check_) return;
  next_check_ = now.monotonic.plus_ms(1000);
  log_address_changes();
  const reports::EtcdKeyRoutes routes = open_etcd_key_routes(parts_.settings, parts_.replica.state());
  if (routes.peer_ports && !std::exchange(logged_.peer_ports, true)) {
    logging::warn("etcd_keys_exposed", {{"route", logging::word("peer_ports")},
                                        {"reason", fmt::format("this server {}", reports::kPeerPortsRisk)},
                                        {"advice", reports::kPeerPortsRemedy}});
  }
}

}  // namespace paddock
