#include "server/config/settings/isolation_settings.h"

#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <array>
#include <filesystem>
#include <iterator>
#include <string>

#include "protocol/base/check.h"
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
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  const int done = EVP_Digest(lines.data(), lines.size(), hash.data(), nullptr, EVP_sha256(), nullptr);
  PADDOCK_CHECK(done == 1, "OpenSSL has no SHA-256");
  report.readers_checksum = fmt::format("{:02x}", fmt::join(hash.begin(), hash.begin() + 8, ""));
  report.skips_acl = settings.znode.skip_acl;
  report.has_computable_passwords = !settings.zookeeper.passwords->are_secret();
  return report;
}

}  // namespace paddock
