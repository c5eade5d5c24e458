#include "server/net/tls/self_signed.h"

#include <openssl/pem.h>
#include <openssl/rand.h>

#include <boost/asio/ip/address.hpp>
#include <ctime>

#include "protocol/certs/openssl_handles.h"

namespace paddock::net {
namespace {

bool add_certificate_extension(X509* certificate, int nid, const std::string& value) {
  X509_EXTENSION* const extension = X509V3_EXT_nconf_nid(nullptr, nullptr, nid, value.c_str());
  const bool is_added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return is_added;
}

std::string alternative_names_of(const std::vector<std::string>& hosts) {
  std::string names;
  for (const std::string& host : hosts) {
    const std::string without_zone = host.substr(0, host.find('%'));
    boost::system::error_code is_name;
    boost::asio::ip::make_address(without_zone, is_name);
    names += fmt::format("{}{}:{}", names.empty() ? "" : ",", is_name ? "DNS" : "IP", without_zone);
  }
  return names;
}

bool fill_self_signed(X509* certificate, EVP_PKEY* key, const std::vector<std::string>& hosts, int days) {
  constexpr long kClockSkewSeconds = 3600;
  uint64_t serial = 0;
  X509_NAME* const name = X509_get_subject_name(certificate);
  const auto* const organization = reinterpret_cast<const unsigned char*>("Paddock");
  return RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof(serial)) == 1 &&
         X509_set_version(certificate, X509_VERSION_3) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial | 1) == 1 &&
         X509_gmtime_adj(X509_getm_notBefore(certificate), -kClockSkewSeconds) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, nullptr) != nullptr &&
         X509_NAME_add_entry_by_txt(name, "O", MBSTRING_ASC, organization, -1, -1, 0) == 1 &&
         X509_set_issuer_name(certificate, name) == 1 && X509_set_pubkey(certificate, key) == 1 &&
         add_certificate_extension(certificate, NID_basic_constraints, "critical,CA:FALSE") &&
         add_certificate_extension(certificate, NID_ext_key_usage, "serverAuth,clientAuth") &&
         add_certificate_extension(certificate, NID_subject_alt_name, alternative_names_of(hosts)) &&
         X509_sign(certificate, key, EVP_sha256()) > 0;
}

std::string content_of_bio(BIO* memory) {
  std::string text(BIO_ctrl_pending(memory), '\0');
  BIO_read(memory, text.data(), static_cast<int>(text.size()));
  return text;
}

}  // namespace

Result<CertifiedKey> make_self_signed(const std::vector<std::string>& hosts, int days) {
  const certs::KeyPtr key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const certs::CertificatePtr certificate(X509_new());
  const certs::BioPtr certificate_pem(BIO_new(BIO_s_mem()));
  const certs::BioPtr key_pem(BIO_new(BIO_s_mem()));
  if (!key || !certificate || !certificate_pem || !key_pem ||
      !fill_self_signed(certificate.get(), key.get(), hosts, days) ||
      PEM_write_bio_X509(certificate_pem.get(), certificate.get()) != 1 ||
      PEM_write_bio_PrivateKey(key_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1) {
    return make_fault("cannot generate a certificate: {}", certs::take_openssl_reason());
  }
  return CertifiedKey{content_of_bio(certificate_pem.get()), content_of_bio(key_pem.get())};
}

bool is_usable_for(const CertifiedKey& pair, int days) {
  const auto no_password = [](char*, int, int, void*) { return 0; };
  const certs::CertificatePtr certificate(
      PEM_read_bio_X509(certs::bio_of(pair.certificate).get(), nullptr, no_password, nullptr));
  const certs::KeyPtr key(
      PEM_read_bio_PrivateKey(certs::bio_of(pair.key).get(), nullptr, no_password, nullptr));
  std::time_t then = std::time(nullptr) + std::time_t{days} * 24 * 3600;
  const bool is_usable = certificate && key && X509_check_private_key(certificate.get(), key.get()) == 1 &&
                         X509_cmp_time(X509_get0_notAfter(certificate.get()), &then) > 0;
  ERR_clear_error();
  return is_usable;
}

}  // namespace paddock::net
