#include "server/config/settings/shared_checksums.h"

#include <fmt/ranges.h>
#include <openssl/evp.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "protocol/base/check.h"
#include "protocol/base/hex.h"
#include "protocol/sasl/keyed_hash.h"

namespace paddock {
namespace {

// The name that client/program/init/certificates.cpp gives it, followed by a random suffix.
constexpr std::string_view kServersCaOfInit = "CN=Paddock servers CA ";

std::string keyed_checksum(std::string_view key, std::string_view text) {
  constexpr size_t kBytes = 8;
  const sasl::KeyedHash hash = sasl::keyed_hash(key, text);
  return to_hex({hash.data(), kBytes});
}

std::string checksum_of_set(const std::set<std::string>& items) {
  return keyed_checksum("paddock shared setting", fmt::format("{}", fmt::join(items, "\n")));
}

// "SHA-256" and "sha256" are one algorithm.
std::string usual_digest_name(const std::string& name) {
  EVP_MD* const algorithm = EVP_MD_fetch(nullptr, name.c_str(), nullptr);
  PADDOCK_CHECK(algorithm != nullptr, "OpenSSL has no digest {}", name);
  std::string usual = EVP_MD_get0_name(algorithm);
  EVP_MD_free(algorithm);
  return usual;
}

std::string administrators_checksum(const Settings& settings) {
  const zookeeper::AccessOptions& access = settings.zookeeper.access;
  std::set<std::string> names;
  if (!settings.znode.x509_super_user.empty()) names.insert("x509:" + settings.znode.x509_super_user);
  for (const std::string& subject : access.super_subjects) names.insert("x509:" + subject);
  if (access.sasl) {
    for (const std::string& user : access.sasl->super_users) names.insert("sasl:" + user);
  }
  return checksum_of_set(names);
}

// The state file of install.sh could be missing, or ahead of the running server. The clients' trust store
// does not count, because operators add CAs to it, also those of other ensembles.
std::optional<reports::CaRound> ca_round_in_force(const std::vector<net::CertificateEnd>& certificates) {
  std::set<std::string> names;
  const net::CertificateEnd* newest = nullptr;
  for (const net::CertificateEnd& ca : certificates) {
    if (ca.setting != "ssl.quorum.trustStore" || !ca.subject.starts_with(kServersCaOfInit)) continue;
    names.insert(ca.subject);
    if (newest == nullptr || ca.not_before > newest->not_before) newest = &ca;
  }
  if (newest == nullptr) return std::nullopt;
  const bool has_new_key = std::ranges::any_of(certificates, [newest](const net::CertificateEnd& own) {
    return own.setting == "ssl.quorum.keyStore" && own.issuer == newest->subject;
  });
  return reports::CaRound{checksum_of_set(names), newest->not_before,
                          names.size() == 1 ? 3
                          : has_new_key     ? 2
                                            : 1};
}

}  // namespace

reports::SuperPasswordChecksums super_password_checksums(const znode::Options& options,
                                                         const std::vector<std::string>& session_secrets) {
  const std::string digest = options.digest_auth ? options.super_digest : "";
  reports::SuperPasswordChecksums checksums;
  if (!digest.empty()) checksums.algorithm = usual_digest_name(options.digest_algorithm);
  // The prefixes separate these uses of a secret from each other, and from the sessions' passwords.
  for (const std::string& secret : session_secrets) {
    checksums.by_secret.emplace(keyed_checksum(secret, "paddock secret id"),
                                keyed_checksum(secret, "paddock super digest " + digest));
  }
  return checksums;
}

reports::SharedSettings shared_settings(const Settings& settings,
                                        const std::vector<net::CertificateEnd>& certificates) {
  reports::SharedSettings shared{.max_buffer = settings.clients.max_frame,
                                 .administrators = administrators_checksum(settings),
                                 .super_password = settings.super_password,
                                 .ca_round = ca_round_in_force(certificates)};
  std::map<std::string, std::set<std::string>> stores;
  for (const net::CertificateEnd& ca : certificates) {
    if (ca.setting.ends_with("trustStore"))
      stores[ca.setting].insert(ca.fingerprints.begin(), ca.fingerprints.end());
  }
  for (const auto& [store, fingerprints] : stores) shared.trusted_cas[store] = checksum_of_set(fingerprints);
  return shared;
}

}  // namespace paddock
