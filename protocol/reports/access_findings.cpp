#include "protocol/reports/access_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

namespace paddock::reports {
namespace {

Finding access_warning(Condition what, std::string note, std::string predicate, std::string remedy) {
  return {what, {}, Severity::warning, std::move(note), std::move(predicate), std::move(remedy)};
}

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

std::string when_it_expires(const ServerReport::ClientCertificate& certificate) {
  const int64_t seconds = certificate.seconds_left;
  return seconds < 0 ? "has expired" : "expires in " + duration_text(seconds * 1000);
}

}  // namespace

std::string expiry_text(const ServerReport::ClientCertificate& certificate) {
  const std::string& subject = certificate.subject;
  return fmt::format("the certificate of {} {}", subject.empty() ? "a client" : subject,
                     when_it_expires(certificate));
}

std::vector<Finding> access_findings(const ServerReport& report) {
  std::vector<Finding> findings;
  if (const auto& list = report.ports.revocations; list && !list->problem.empty()) {
    findings.push_back(access_warning(
        Condition::revocations_unusable, "unusable revocation list",
        "cannot use its revocation list, and keeps the previous one: " + list->problem,
        "Correct the file, or copy it from another server. Until then, this server cannot start again."));
  }
  // It is only information, because some certificates are short-lived by design.
  if (const auto& client = report.client_certificate;
      client && client->seconds_left < kCertificateWarningSeconds) {
    findings.push_back(
        {Condition::client_certificate_expiry,
         {},
         Severity::info,
         "a client's certificate " + when_it_expires(*client),
         fmt::format("has a client whose certificate {}{}", when_it_expires(*client),
                     client->subject.empty() ? "" : ": " + client->subject),
         "Give that client a new certificate, because it cannot reconnect with an expired one. `paddock "
         "session -a` shows an administrator all clients' certificates."});
  }
  if (const std::string& path = report.ports.hidden_services; !path.empty()) {
    findings.push_back(access_warning(
        Condition::services_hidden, "discovery ports hide all services",
        fmt::format("shows no service on its discovery ports (HTTP and DNS), because their anonymous "
                    "clients may not read {}",
                    path),
        fmt::format("Add world:anyone:r to the entries that `paddock getAcl {}` shows.", path)));
  }
  return findings;
}

std::vector<Finding> compare_revocations(const ServerReport& report, const std::vector<ServerReport>& all) {
  if (report.source != ServerReport::Source::server || all.empty()) return {};
  const ServerReport& best = *std::ranges::max_element(all, is_less_complete);
  const auto& wanted = best.ports.revocations;
  if (!wanted || wanted->subjects == 0) return {};
  const std::string name = best.id ? fmt::format("server {}", *best.id) : "another server";
  const auto& own = report.ports.revocations;
  if (own && own->checksum != wanted->checksum) {
    return {access_warning(
        Condition::revocations_differ, "another revocation list",
        fmt::format("has another revocation list than {}, so it may accept revoked certificates", name),
        "Give all servers the same file revoked-certificates. With `paddock init`, run each server's "
        "install.sh.")};
  }
  if (!own && ignores_revocations(report)) {
    return {
        access_warning(Condition::revocations_differ, "ignores revocations",
                       fmt::format("accepts the certificates that {} has revoked", name),
                       "Upgrade it to this release of Paddock, and give it the file revoked-certificates.")};
  }
  return {};
}

}  // namespace paddock::reports
