#include "server/config/settings/isolation_settings.h"

#include <fmt/ranges.h>

#include <filesystem>
#include <iterator>
#include <string>

#include "protocol/base/hash.h"
#include "protocol/base/hex.h"
#include "server/config/settings/tls_settings.h"

namespace paddock {
namespace {

bool etcd_port_trusts_client_cas(const config::Config& config, const Settings& settings) {
  if (!settings.etcd.port) return false;
  const auto& own = settings.etcd.port->tls;
  if (!own || own->peer_certificate == net::TlsOptions::PeerCertificate::ignored) return false;
  const auto clients = tls_options(config, kClientTls);
  const auto normal = [](const std::string& file) { return std::filesystem::path(file).lexically_normal(); };
  return clients && normal(clients->trusted.location) == normal(own->trusted.location);
}

}  // namespace

etcd::CertificateRules etcd_certificate_rules(const config::Config& config, const Settings& settings) {
  const zookeeper::AccessOptions& access = settings.zookeeper.access;
  if (!etcd_port_trusts_client_cas(config, settings)) return {};
  using Admitted = etcd::CertificateRules::Admitted;
  return {settings.znode.isolation ? Admitted::super_users : Admitted::all_but_readers,
          settings.znode.x509_super_user, access.super_subjects, access.reader_subjects};
}

reports::IsolationReport isolation_report(const Settings& settings) {
  const auto& readers = settings.zookeeper.access.reader_subjects;
  reports::IsolationReport report{.is_on = settings.znode.isolation, .readers = std::ssize(readers)};
  if (!report.is_in_use()) return report;
  const std::string lines = fmt::format("{}", fmt::join(readers, "\n"));
  report.readers_checksum = to_hex(sha256(lines).substr(0, 8));
  report.skips_acl = settings.znode.skip_acl;
  report.has_computable_passwords = !settings.zookeeper.passwords->are_secret();
  return report;
}

}  // namespace paddock
