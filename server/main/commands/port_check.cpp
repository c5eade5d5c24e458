#include "server/main/commands/port_check.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <set>
#include <tuple>
#include <vector>

#include "protocol/base/host_port.h"
#include "protocol/reports/health.h"
#include "protocol/reports/rules.h"
#include "server/config/settings/isolation_settings.h"
#include "server/config/settings/port_list.h"
#include "server/main/ensemble/loopback_check.h"
#include "server/main/revocation_file.h"
#include "server/net/listener.h"
#include "server/net/port_reservation.h"
#include "server/net/tls/tls_context.h"
#include "server/peer_identity/context.h"

namespace paddock {
namespace {

Status check_local_address(const Port& port) {
  constexpr std::chrono::seconds kLookupTimeout{10};
  if (is_wildcard_host(port.host)) return ok_status();
  // The server waits for such a name, and readiness probes that run this check must not depend on DNS.
  boost::system::error_code is_name;
  boost::asio::ip::make_address(port.host, is_name);
  if (is_name && port.audience != Port::Audience::clients) return ok_status();
  const auto endpoint = net::resolve_local(port.host, 0, kLookupTimeout);
  if (!endpoint) return make_fault("{}: {}", port.setting, endpoint.fault().message);
  boost::asio::io_context io;
  if (net::PortReservation(io).reserve(*endpoint)) return ok_status();
  return make_fault("{}: {} is not an address of this machine", port.setting, port.host);
}

// Readiness probes run this check, so it waits only briefly for DNS, and a failed lookup is no finding.
std::string loopback_advice(const Settings& settings) {
  if (!settings.peers) return "";
  const auto resolve = [](const std::string& host) {
    boost::system::error_code ignored;
    return errands::resolve_within(std::chrono::seconds(1), host, 0, ignored);
  };
  const LoopbackCheck check(settings.peers->election, settings.membership);
  if (check.host().empty()) return "";
  const errands::Resolver::Endpoints own = resolve(check.host());
  if (!is_only_loopback(own)) return "";
  const auto remote = check.remote_voter([&](const std::string& name) {
    std::vector<boost::asio::ip::address> addresses;
    for (const auto& endpoint : resolve(name)) addresses.push_back(endpoint.address());
    return addresses;
  });
  if (!remote) return "";
  const reports::LoopbackReport report = check.report(own, *remote);
  return fmt::format("advice: this server {}. {}\n", report.problem, report.remedy);
}

std::string port_line(const Port& port) {
  const reports::PortReport report = port.report();
  // Whether etcd's authentication is enabled is stored in the data.
  return fmt::format("port {} ({}): {}; TLS: {}; authentication: {}{}; limits: {}\n", report.name,
                     report.setting, report.address, report.tls, report.access,
                     port.name == "etcd" ? ", and etcd users if enabled" : "", report.limits);
}

// The default depends on the environment, so the file alone does not show it.
std::string moved_peers_line(const Settings& settings) {
  if (!settings.peers || settings.peers->election.verifies_addresses) return "";
  const auto has_name = [](const auto& entry) {
    const std::vector<zab::Address>& addresses = entry.second.election;
    return !addresses.empty() && !peer_identity::numeric_address(addresses.front().host);
  };
  if (std::ranges::none_of(settings.membership.members, has_name)) return "";
  return settings.peers->election.follows_moved_peers
             ? "moved peers: followed before DNS changes (paddock.followMovedPeers=true)\n"
             : "moved peers: found through DNS only (paddock.followMovedPeers=false)\n";
}

std::string isolation_advice(const Settings& settings) {
  std::string advice;
  if (settings.etcd.service.certificate_rules.admitted == etcd::CertificateRules::Admitted::super_users) {
    advice +=
        "advice: with paddock.isolation, the etcd port serves only super users while etcd's users are "
        "disabled. Enable them, or give the port other CAs with paddock.etcd.ssl.trustStore.location\n";
  }
  reports::ServerReport report;
  report.ports.isolation = isolation_report(settings);
  std::vector<reports::Finding> findings;
  reports::check_isolation_weaknesses(report, {report, 0, findings});
  for (const reports::Finding& finding : findings)
    advice += fmt::format("advice: {} {}\n", finding.text, finding.remedy);
  return advice;
}

// The installer of `paddock init` reads this line.
std::string isolation_line(const Settings& settings) {
  const reports::IsolationReport report = isolation_report(settings);
  if (!report.is_in_use()) return "";
  return fmt::format("isolation: {}; {} reader{}, checksum {}\n", report.is_on ? "on" : "off", report.readers,
                     report.readers == 1 ? "" : "s", report.readers_checksum);
}

std::string certificate_line(const reports::CertificateReport& certificate) {
  const int64_t seconds = certificate.seconds_left;
  return fmt::format("{}certificate in {}: {} {}\n",
                     seconds < reports::kCertificateWarningSeconds ? "advice: renew the " : "",
                     certificate.store, certificate.subject,
                     seconds < 0 ? "has expired" : "expires in " + reports::duration_text(seconds * 1000));
}

}  // namespace

Result<std::string> check_ports(const Settings& settings) {
  std::string advice = loopback_advice(settings);
  std::string lines;
  std::set<std::tuple<std::string, bool, net::TlsOptions::PeerCertificate>> loaded;
  std::vector<reports::CertificateReport> certificates;
  for (const Port& port : ports_of(settings)) {
    lines += port_line(port);
    if (const Status local = check_local_address(port); !local) {
      const bool waits = port.audience == Port::Audience::optional ||
                         (port.audience == Port::Audience::peers && settings.peers->bind_retries == 0);
      if (!waits) return local.fault();
      advice += fmt::format("advice: {}, so the {} port stays closed\n", local.fault().message, port.name);
    }
    // Ports that share a group of settings may still differ in whom they trust.
    if (!port.tls ||
        !loaded.emplace(port.tls->prefix, port.tls->is_for_peers, port.tls->peer_certificate).second)
      continue;
    const auto context = net::TlsContext::load(*port.tls);
    if (!context) return context.fault();
    const auto add = [&advice](const std::string& text) {
      const std::string line = fmt::format("advice: {}\n", text);
      if (!text.empty() && advice.find(line) == std::string::npos) advice += line;
    };
    add((*context)->outgoing_failure());
    for (const std::string& notice : (*context)->notices()) add(notice);
    for (const net::CertificateEnd& end : (*context)->ends(*port.tls)) {
      const auto is_same = [&end](const reports::CertificateReport& known) {
        return known.store == end.setting && known.subject == end.subject;
      };
      if (std::ranges::none_of(certificates, is_same))
        certificates.push_back({end.setting, end.subject, end.seconds});
    }
  }
  for (const auto& certificate : reports::most_urgent_certificates(std::move(certificates))) {
    const bool is_urgent = certificate.seconds_left < reports::kCertificateWarningSeconds;
    (is_urgent ? advice : lines) += certificate_line(certificate);
  }
  const auto revocations = check_revocation_file(settings);
  if (!revocations) return revocations.fault();
  return advice + isolation_advice(settings) + lines + moved_peers_line(settings) + *revocations +
         isolation_line(settings);
}

}  // namespace paddock
