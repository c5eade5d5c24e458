#include "server/net/tls/trust_anchors.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/certs/java_trust.h"
#include "protocol/certs/store_entries.h"
#include "server/net/tls/go_trust.h"
#include "server/net/tls/revocation_registry.h"
#include "server/net/tls/subject_name.h"

namespace paddock::net {
namespace {

using CertificateList = std::vector<X509*>;

bool has_certificate(const CertificateList& list, const X509* certificate) {
  return std::ranges::any_of(list, [&](const X509* each) { return X509_cmp(each, certificate) == 0; });
}

void add_certificates(CertificateList& list, const certs::Certificates& more) {
  for (const certs::CertificatePtr& each : more) {
    if (!has_certificate(list, each.get())) list.push_back(each.get());
  }
}

std::string trust_store_setting(const TlsOptions& options) {
  return options.prefix + options.trust_store + ".location";
}

bool verifies_certificates(const TlsOptions& options) {
  return options.is_for_peers || options.peer_certificate != TlsOptions::PeerCertificate::ignored;
}

bool verify_as_openssl(X509_STORE_CTX* context) {
  return X509_verify_cert(context) == 1;
}

bool verify_nothing(X509_STORE_CTX* /*context*/) {
  return true;
}

// The revocation list comes last, so that only a genuine certificate is reported as revoked.
template <bool (*Verify)(X509_STORE_CTX*)>
void verify_with(SSL_CTX* context) {
  const auto callback = [](X509_STORE_CTX* verification, void* /*argument*/) {
    return Verify(verification) && verify_not_revoked(verification) ? 1 : 0;
  };
  SSL_CTX_set_cert_verify_callback(context, callback, nullptr);
}

// --- Without a trust store

std::string describe_missing_store(const TlsOptions& options) {
  return trust_store_setting(options) +
         ": it is not set, so no client certificate is accepted, as in ZooKeeper; set it to your clients' CA";
}

// A Java client sends a certificate unless the server names other CAs. With clientAuth=want, ZooKeeper names
// the system's, and so admits a client with a private CA's certificate as an anonymous one.
void name_impossible_issuer(SSL_CTX* context) {
  X509_NAME* const name = X509_NAME_new();
  X509_NAME_add_entry_by_NID(name, NID_commonName, MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>("no CA is trusted"), -1, -1, 0);
  STACK_OF(X509_NAME)* const names = sk_X509_NAME_new_null();
  sk_X509_NAME_push(names, name);
  SSL_CTX_set_client_CA_list(context, names);
}

Status trust_without_store(SSL_CTX* context, const TlsOptions& options, std::vector<std::string>& notices) {
  if (options.is_for_peers) {
    SSL_CTX_set_default_verify_paths(context);
  } else if (verifies_certificates(options)) {
    if (options.needs_trust_store) return Fault{describe_missing_store(options)};
    notices.push_back(describe_missing_store(options));
    name_impossible_issuer(context);
  }
  return ok_status();
}

// --- With a trust store

// A key's own certificate is left out if its issuer is in the store, because that issuer decides.
std::vector<std::string> describe_distrusted(const certs::TrustStore& store, const CertificateList& anchors,
                                             const TlsOptions& options) {
  CertificateList all = anchors;
  add_certificates(all, store.unmarked);
  std::vector<std::string> sentences;
  for (X509* const certificate : all) {
    const bool is_ca = X509_check_ca(certificate) != 0;
    const auto is_issuer = [&](X509* each) {
      return each != certificate && X509_check_issued(each, certificate) == X509_V_OK;
    };
    const char* reason = nullptr;
    if (!has_certificate(anchors, certificate)) {
      if (is_ca || std::ranges::none_of(all, is_issuer))
        reason = "it is not a trusted entry of the store; to trust it, add it with keytool -importcert";
    } else if (is_ca && !options.ignores_key_usage && !certs::may_issue_in_java(certificate)) {
      reason = "it lacks basicConstraints=CA:true, or has a curve that Java does not support; replace it";
    }
    if (reason != nullptr)
      sentences.push_back(
          fmt::format("{} is not trusted, as in ZooKeeper, because {}", subject_name(certificate), reason));
  }
  return sentences;
}

Status trust_store(SSL_CTX* context, const TlsOptions& options, std::vector<std::string>& notices) {
  const auto store = certs::load_trust_store(options.trusted, trust_store_setting(options));
  if (!store) return store.fault();
  CertificateList anchors;
  add_certificates(anchors, store->trusted);
  if (options.trusts_key_entries) add_certificates(anchors, store->of_keys);
  for (X509* const each : anchors) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each);
    SSL_CTX_add_client_CA(context, each);
  }
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  if (!verifies_certificates(options)) return ok_status();

  const std::string place = fmt::format("{}: {}", trust_store_setting(options), options.trusted.location);
  const auto distrusted = describe_distrusted(*store, anchors, options);
  if (anchors.empty() && distrusted.empty())
    return make_fault("{}: it holds no certificate that is trusted; add the CA with keytool -importcert",
                      place);
  if (anchors.empty())
    return make_fault("{}: it has no trusted entry. {}", place, fmt::join(distrusted, ". "));
  for (const std::string& sentence : distrusted) notices.push_back(fmt::format("{}: {}", place, sentence));
  return ok_status();
}

}  // namespace

Status set_trust(SSL_CTX* context, const TlsOptions& options, std::vector<std::string>& notices) {
  if (options.trusts_anyone) {
    verify_with<verify_nothing>(context);
    return ok_status();
  }
  verify_with<verify_as_openssl>(context);
  if (options.ignores_key_usage && !options.strict) check_purposes_as_go(context);
  if (!options.ignores_key_usage) certs::refuse_as_java(context);
  if (options.trusted.location.empty()) return trust_without_store(context, options, notices);
  if (!options.strict) verify_with<certs::verify_as_java>(context);
  return trust_store(context, options, notices);
}

}  // namespace paddock::net
