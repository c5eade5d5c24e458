#include "protocol/certs/key_choice.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

namespace paddock::certs {
namespace {

using KeyList = std::vector<KeyAndChain>;

// The lowest is the best.
struct KeyRank {
  bool has_unknown_issuer;
  bool has_other_purpose;
  bool is_outside_validity;
  bool is_for_other_host;
  bool lacks_key_agreement;

  // The properties for which a peer rejects the key in every handshake.
  auto defects() const { return std::tuple(has_unknown_issuer, has_other_purpose, is_outside_validity); }
  auto all() const { return std::tuple(defects(), is_for_other_host, lacks_key_agreement); }
};

int type_of(const KeyAndChain& key) {
  return EVP_PKEY_get_base_id(key.key.get());
}

// OpenSSL sets all bits if the certificate lacks an extension.
bool fits_purpose(const KeyAndChain& key, KeyPurpose purpose) {
  const bool is_server = purpose == KeyPurpose::server;
  const uint32_t extended = XKU_ANYEKU | (is_server ? XKU_SSL_SERVER | XKU_SGC : XKU_SSL_CLIENT);
  const bool may_decrypt = is_server && type_of(key) == EVP_PKEY_RSA;
  const uint32_t usage = KU_DIGITAL_SIGNATURE | (may_decrypt ? KU_KEY_ENCIPHERMENT : 0);
  return (X509_get_extended_key_usage(key.certificate.get()) & extended) != 0 &&
         (X509_get_key_usage(key.certificate.get()) & usage) != 0;
}

bool is_issued_by_one_of(const KeyAndChain& key, const STACK_OF(X509_NAME) * issuers) {
  for (int i = 0; i < sk_X509_NAME_num(issuers); ++i) {
    const auto is_issued = [name = sk_X509_NAME_value(issuers, i)](const CertificatePtr& each) {
      return X509_NAME_cmp(X509_get_issuer_name(each.get()), name) == 0;
    };
    if (is_issued(key.certificate) || std::ranges::any_of(key.chain, is_issued)) return true;
  }
  return false;
}

KeyRank rank_of(const KeyAndChain& key, KeyPurpose purpose, const char* host,
                const STACK_OF(X509_NAME) * issuers) {
  X509* const certificate = key.certificate.get();
  const bool is_ec_server = purpose == KeyPurpose::server && type_of(key) == EVP_PKEY_EC;
  return {.has_unknown_issuer = !is_issued_by_one_of(key, issuers),
          .has_other_purpose = !fits_purpose(key, purpose),
          .is_outside_validity = X509_cmp_current_time(X509_get0_notBefore(certificate)) >= 0 ||
                                 X509_cmp_current_time(X509_get0_notAfter(certificate)) <= 0,
          .is_for_other_host = host != nullptr && X509_check_host(certificate, host, 0, 0, nullptr) != 1,
          .lacks_key_agreement = is_ec_server && (X509_get_key_usage(certificate) & KU_KEY_AGREEMENT) == 0};
}

bool add_key(SSL* connection, const KeyAndChain& key) {
  return SSL_use_certificate(connection, key.certificate.get()) == 1 &&
         SSL_use_PrivateKey(connection, key.key.get()) == 1 &&
         std::ranges::all_of(key.chain, [connection](const CertificatePtr& issuer) {
           return SSL_add1_chain_cert(connection, issuer.get()) == 1;
         });
}

bool add_key(SSL_CTX* context, const KeyAndChain& key) {
  return SSL_CTX_use_certificate(context, key.certificate.get()) == 1 &&
         SSL_CTX_use_PrivateKey(context, key.key.get()) == 1 &&
         std::ranges::all_of(key.chain, [context](const CertificatePtr& issuer) {
           return SSL_CTX_add1_chain_cert(context, issuer.get()) == 1;
         });
}

// OpenSSL then takes the server's key whose type suits the client. A client has only one key.
int choose_keys(SSL* connection, void* list) {
  const auto& keys = *static_cast<const KeyList*>(list);
  SSL_certs_clear(connection);
  if (SSL_is_server(connection) == 0) {
    const auto best = best_keys(keys, KeyPurpose::client, nullptr, SSL_get0_peer_CA_list(connection));
    return add_key(connection, *best.front()) ? 1 : 0;
  }
  const char* const host = SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name);
  for (const KeyAndChain* key : best_keys(keys, KeyPurpose::server, host)) {
    if (!add_key(connection, *key)) return 0;
  }
  return 1;
}

void free_key_list(void*, void* list, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<KeyList*>(list);
}

int key_list_index() {
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_key_list);
  return index;
}

}  // namespace

std::vector<const KeyAndChain*> best_keys(const KeyList& keys, KeyPurpose purpose, const char* host,
                                          const STACK_OF(X509_NAME) * issuers) {
  std::vector<std::pair<KeyRank, const KeyAndChain*>> ranked;
  ranked.reserve(keys.size());
  for (const KeyAndChain& key : keys) ranked.emplace_back(rank_of(key, purpose, host, issuers), &key);
  std::stable_sort(ranked.begin(), ranked.end(),
                   [](const auto& one, const auto& other) { return one.first.all() < other.first.all(); });
  std::vector<const KeyAndChain*> best;
  for (const auto& [rank, key] : ranked) {
    if (rank.defects() != ranked.front().first.defects()) break;
    const auto has_same_type = [type = type_of(*key)](const KeyAndChain* each) {
      return type_of(*each) == type;
    };
    if (std::ranges::none_of(best, has_same_type)) best.push_back(key);
  }
  return best;
}

Status use_best_keys(SSL_CTX* context, KeyList keys) {
  std::string reason = "there is no key";
  std::erase_if(keys, [&](const KeyAndChain& key) {
    const SslPtr trial(SSL_new(context));
    const bool is_usable = trial && add_key(trial.get(), key);
    if (!is_usable) reason = take_openssl_reason();
    return !is_usable;
  });
  if (keys.empty()) return Fault{reason};
  const bool is_client = SSL_CTX_get_ssl_method(context) == TLS_client_method();
  if (!add_key(context, *best_keys(keys, is_client ? KeyPurpose::client : KeyPurpose::server).front()))
    return Fault{take_openssl_reason()};
  // A connection that began before a second call may still use the first list, so only one is kept.
  if (SSL_CTX_get_ex_data(context, key_list_index()) != nullptr) {
    SSL_CTX_set_cert_cb(context, nullptr, nullptr);
    return ok_status();
  }
  auto* const list = new KeyList(std::move(keys));
  SSL_CTX_set_ex_data(context, key_list_index(), list);
  if (list->size() > 1) SSL_CTX_set_cert_cb(context, choose_keys, list);
  return ok_status();
}

std::vector<const KeyAndChain*> keys_in_use(SSL_CTX* context, KeyPurpose purpose) {
  const auto* const keys = static_cast<const KeyList*>(SSL_CTX_get_ex_data(context, key_list_index()));
  return keys == nullptr ? std::vector<const KeyAndChain*>() : best_keys(*keys, purpose);
}

}  // namespace paddock::certs
