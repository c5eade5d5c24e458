#include "server/net/tls/certificate_ends.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/asn1.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "protocol/certs/key_choice.h"
#include "server/net/tls/subject_name.h"

namespace paddock::net {
namespace {

// visit(certificate, options.key_store or options.trust_store)
template <class Visit>
void for_each_certificate(SSL_CTX* context, const TlsOptions& options, Visit&& visit) {
  std::vector<const certs::KeyAndChain*> keys = certs::keys_in_use(context, certs::KeyPurpose::server);
  if (options.is_for_peers) {
    for (const certs::KeyAndChain* key : certs::keys_in_use(context, certs::KeyPurpose::client)) {
      if (std::ranges::count(keys, key) == 0) keys.push_back(key);
    }
  }
  for (const certs::KeyAndChain* key : keys) {
    visit(key->certificate.get(), options.key_store);
    for (const certs::CertificatePtr& issuer : key->chain) visit(issuer.get(), options.key_store);
  }
  if (options.trusted.location.empty()) return;
  STACK_OF(X509_OBJECT)* const objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    X509* const each = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
    if (each != nullptr) visit(each, options.trust_store);
  }
}

std::string fingerprint_of(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned int size = 0;
  if (X509_digest(certificate, EVP_sha256(), hash.data(), &size) != 1) return {};
  return fmt::format("{:02x}", fmt::join(hash.begin(), hash.begin() + size, ""));
}

void remark_on(X509* certificate, const std::string& place, std::vector<std::string>& remarks) {
  const ASN1_TIME* const end = X509_get0_notAfter(certificate);
  int days = 0;
  int seconds = 0;
  std::tm date{};
  if (ASN1_TIME_diff(&days, &seconds, nullptr, end) != 1 || ASN1_TIME_to_tm(end, &date) != 1) return;
  if (days >= kWarnedDays) return;
  const bool is_over = days < 0 || seconds < 0;
  remarks.push_back(fmt::format("{}: the certificate of {} {} on {:04}-{:02}-{:02}{}", place,
                                subject_name(certificate), is_over ? "expired" : "expires",
                                date.tm_year + 1900, date.tm_mon + 1, date.tm_mday,
                                is_over ? "" : fmt::format(", in {} days", days)));
}

}  // namespace

int64_t unix_time_of(const ASN1_TIME* time) {
  std::tm fields{};
  return ASN1_TIME_to_tm(time, &fields) == 1 ? ::timegm(&fields) : 0;
}

std::vector<CertificateEnd> certificate_ends(SSL_CTX* context, const TlsOptions& options) {
  std::vector<CertificateEnd> ends;
  for_each_certificate(context, options, [&](X509* certificate, const std::string& store) {
    int days = 0;
    int seconds = 0;
    if (ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate)) != 1) return;
    CertificateEnd end{options.prefix + store, subject_name(certificate), int64_t{days} * 86400 + seconds};
    end.issuer = issuer_name(certificate);
    end.not_before = unix_time_of(X509_get0_notBefore(certificate));
    end.fingerprints = {fingerprint_of(certificate)};
    const auto known = std::ranges::find_if(ends, [&end](const CertificateEnd& other) {
      return other.setting == end.setting && other.subject == end.subject;
    });
    if (known == ends.end()) return ends.push_back(std::move(end));
    known->seconds = std::max(known->seconds, end.seconds);
    known->fingerprints.merge(end.fingerprints);
  });
  return ends;
}

std::vector<std::string> remarks_on_ends(SSL_CTX* context, const TlsOptions& options) {
  std::vector<std::string> remarks;
  for_each_certificate(context, options, [&](X509* certificate, const std::string& store) {
    const std::string& file = store == options.key_store ? options.keys.location : options.trusted.location;
    remark_on(certificate, fmt::format("{}{}.location: {}", options.prefix, store, file), remarks);
  });
  return remarks;
}

}  // namespace paddock::net
