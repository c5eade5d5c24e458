// The findings about whom a server locks out: certificates, revocations and the discovery ports.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "protocol/reports/rules.h"

namespace paddock::reports {
namespace {

// Lists only grow, so the longer or later one is the better one.
bool is_less_complete(const ServerReport& one, const ServerReport& other) {
  const auto rank = [](const ServerReport& report) {
    const RevocationReport list = report.ports.revocations.value_or(RevocationReport());
    return std::tuple(list.subjects, list.latest, list.checksum);
  };
  return rank(one) < rank(other);
}

// Apache ZooKeeper lists no ports, so it may have one with TLS.
bool ignores_revocations(const ServerReport& report) {
  if (!report.error.empty() || !report.port_error.empty()) return false;
  const auto has_tls = [](const PortReport& port) { return port.tls != "off"; };
  return report.ports.list.empty() || std::ranges::any_of(report.ports.list, has_tls);
}

std::string when_it_expires(const ServerReport::CertificateExpiry& certificate) {
  const int64_t seconds = certificate.seconds_left;
  return seconds < 0 ? "has expired" : "expires in " + duration_text(seconds * 1000);
}

}  // namespace

std::string expiry_text(const ServerReport::CertificateExpiry& certificate) {
  const std::string& subject = certificate.subject;
  return fmt::format("the certificate of {} {}", subject.empty() ? "a client" : subject,
                     when_it_expires(certificate));
}

void check_certificates(const ServerReport& report, const ServerFindings& out) {
  std::vector<CertificateReport> expiring = report.ports.certificates;
  std::erase_if(expiring, [](const auto& one) { return one.seconds_left >= kCertificateWarningSeconds; });
  for (const auto& [store, subject, seconds] : expiring) {
    const std::string when = seconds < 0 ? "has expired" : "expires in " + duration_text(seconds * 1000);
    // A trust store may hold an expired CA that no peer uses any more.
    const bool fails_handshakes = seconds < 0 && store.ends_with("keyStore");
    out.add(
        Condition::certificate_expiry, fails_handshakes ? Severity::critical : Severity::warning,
        fmt::format("certificate {}{}", expiring.size() > 1 ? "in " + store + " " : "", when),
        fmt::format("has a certificate in {} that {}{}", store, when, subject.empty() ? "" : ": " + subject),
        "Renew the certificate, and send SIGHUP unless the server reloads certificates by itself.");
  }
}

void check_access(const ServerReport& report, const ServerFindings& out) {
  if (const auto& list = report.ports.revocations; list && !list->problem.empty()) {
    out.add(Condition::revocations_unusable, Severity::warning, "unusable revocation list",
            "cannot use its revocation list, and keeps the previous one: " + list->problem,
            "Correct the file, or copy it from another server. Until then, this server cannot start again.");
  }
  // It is only information, because some certificates are short-lived by design.
  if (const auto& client = report.client_certificate;
      client && client->seconds_left < kCertificateWarningSeconds) {
    out.add(Condition::client_certificate_expiry, Severity::info,
            "a client's certificate " + when_it_expires(*client),
            fmt::format("has a client whose certificate {}{}", when_it_expires(*client),
                        client->subject.empty() ? "" : ": " + client->subject),
            "Give that client a new certificate, because it cannot reconnect with an expired one. `paddock "
            "session -a` shows an administrator all clients' certificates.");
  }
  if (const std::string& path = report.ports.hidden_services; !path.empty()) {
    out.add(Condition::services_hidden, Severity::warning, "discovery ports hide all services",
            fmt::format("shows no service on its discovery ports (HTTP and DNS), because their anonymous "
                        "clients may not read {}",
                        path),
            fmt::format("Add world:anyone:r to the entries that `paddock getAcl {}` shows.", path));
  }
}

void compare_revocations(const ServerReport& report, const Reports& all, const ServerFindings& out) {
  if (report.source != ServerReport::Source::server) return;
  const ServerReport& best = *std::ranges::max_element(all, is_less_complete);
  const auto& wanted = best.ports.revocations;
  if (!wanted || wanted->subjects == 0) return;
  const std::string name = best.id ? fmt::format("server {}", *best.id) : "another server";
  const auto& own = report.ports.revocations;
  if (own && own->checksum != wanted->checksum) {
    out.add(Condition::revocations_differ, Severity::warning, "another revocation list",
            fmt::format("has another revocation list than {}, so it may accept revoked certificates", name),
            "Give all servers the same file revoked-certificates. With `paddock init`, run each server's "
            "install.sh.");
  } else if (!own && ignores_revocations(report)) {
    out.add(Condition::revocations_differ, Severity::warning, "ignores revocations",
            fmt::format("accepts the certificates that {} has revoked", name),
            "Upgrade it to this release of Paddock, and give it the file revoked-certificates.");
  }
}

}  // namespace paddock::reports
