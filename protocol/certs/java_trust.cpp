#include "protocol/certs/java_trust.h"

#include <arpa/inet.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>

#include "protocol/base/check.h"
#include "protocol/base/text.h"

namespace paddock::certs {
namespace {

constexpr int kLeastRsaBits = 1024;
constexpr size_t kLongestPath = 10;

struct NameConstraintsFree {
  void operator()(NAME_CONSTRAINTS* limits) const { NAME_CONSTRAINTS_free(limits); }
};
using NameConstraintsPtr = std::unique_ptr<NAME_CONSTRAINTS, NameConstraintsFree>;

// --- One certificate

bool is_valid_now(const X509* certificate) {
  return X509_cmp_current_time(X509_get0_notBefore(certificate)) < 0 &&
         X509_cmp_current_time(X509_get0_notAfter(certificate)) > 0;
}

bool has_good_key(X509* certificate) {
  EVP_PKEY* const key = X509_get0_pubkey(certificate);
  if (key == nullptr) return false;
  switch (EVP_PKEY_get_base_id(key)) {
    case EVP_PKEY_RSA:
    case EVP_PKEY_RSA_PSS:
      return EVP_PKEY_get_bits(key) >= kLeastRsaBits;
    case EVP_PKEY_EC: {
      char name[32] = "";
      EVP_PKEY_get_group_name(key, name, sizeof(name), nullptr);
      const int curve = OBJ_sn2nid(name);
      return curve == NID_X9_62_prime256v1 || curve == NID_secp384r1 || curve == NID_secp521r1;
    }
    default:
      return EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519 || EVP_PKEY_get_base_id(key) == EVP_PKEY_ED448;
  }
}

bool has_good_signature(X509* certificate, X509* issuer) {
  int digest = NID_undef;
  if (X509_get_signature_info(certificate, &digest, nullptr, nullptr, nullptr) != 1) return false;
  if (digest == NID_md2 || digest == NID_md4 || digest == NID_md5 || digest == NID_md5_sha1) return false;
  return X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
}

bool is_well_formed(X509* certificate) {
  return (X509_get_extension_flags(certificate) & EXFLAG_INVALID) == 0;
}

// False: it demands something that is not checked here.
bool is_understood(X509* certificate) {
  const uint32_t flags = X509_get_extension_flags(certificate);
  return is_well_formed(certificate) &&
         (flags & (EXFLAG_CRITICAL | EXFLAG_INVALID_POLICY | EXFLAG_PROXY)) == 0 &&
         X509_get_ext_by_NID(certificate, NID_policy_constraints, -1) < 0;
}

bool may_sign_certificates(X509* certificate) {
  return (X509_get_extension_flags(certificate) & EXFLAG_KUSAGE) == 0 ||
         (X509_get_key_usage(certificate) & KU_KEY_CERT_SIGN) != 0;
}

// One in the trust store. What it says of names, policies and the length of chains does not bind Java.
bool may_issue_as_trusted(X509* certificate) {
  // Those of the first version cannot say that they are authorities.
  const bool is_old = X509_get_version(certificate) < X509_VERSION_3;
  return (is_old || (X509_get_extension_flags(certificate) & EXFLAG_CA) != 0) &&
         may_sign_certificates(certificate);
}

bool may_sign(const X509* certificate) {
  auto* const each = const_cast<X509*>(certificate);
  return (X509_get_extension_flags(each) & EXFLAG_KUSAGE) == 0 ||
         (X509_get_key_usage(each) & KU_DIGITAL_SIGNATURE) != 0;
}

bool may_speak(X509* certificate, bool as_server) {
  const int purpose = as_server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
  const bool has_any_purpose = (X509_get_extension_flags(certificate) & EXFLAG_NSCERT) == 0 &&
                               (X509_get_extended_key_usage(certificate) & XKU_ANYEKU) != 0;
  return may_sign(certificate) && (has_any_purpose || X509_check_purpose(certificate, purpose, 0) == 1);
}

bool has_unusual_curve(X509* certificate) {
  const EVP_PKEY* const key = X509_get0_pubkey(certificate);
  return key != nullptr && EVP_PKEY_get_base_id(key) == EVP_PKEY_EC && !has_good_key(certificate);
}

// --- The trust store

std::vector<X509*> trusted_by(X509_STORE_CTX* context) {
  std::vector<X509*> trusted;
  STACK_OF(X509_OBJECT)* const objects = X509_STORE_get0_objects(X509_STORE_CTX_get0_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    if (X509* const each = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i))) trusted.push_back(each);
  }
  return trusted;
}

bool contains(const std::vector<X509*>& all, const X509* certificate) {
  return std::any_of(all.begin(), all.end(),
                     [&](const X509* each) { return X509_cmp(each, certificate) == 0; });
}

// --- The chain

using Path = std::vector<X509*>;

bool is_named_as_issuer(const X509* issuer, const X509* certificate) {
  return X509_NAME_cmp(X509_get_subject_name(issuer), X509_get_issuer_name(certificate)) == 0;
}

// Of what the peer has shown, in any order and beside others, whoever seems to have issued the end of `path`.
// Null: nobody.
X509* shown_issuer(X509_STORE_CTX* context, const Path& path) {
  STACK_OF(X509)* const shown = X509_STORE_CTX_get0_untrusted(context);
  for (int i = 0; i < sk_X509_num(shown); ++i) {
    X509* const each = sk_X509_value(shown, i);
    if (X509_check_issued(each, path.back()) == X509_V_OK && !contains(path, each)) return each;
  }
  return nullptr;
}

bool is_named_as_itself(X509* certificate) {
  return is_named_as_issuer(certificate, certificate);
}

// Whether the authority path[at], which the peer has shown, permits the names of all that stand below it.
bool permits_names(const Path& path, size_t at) {
  const NameConstraintsPtr limits(
      static_cast<NAME_CONSTRAINTS*>(X509_get_ext_d2i(path[at], NID_name_constraints, nullptr, nullptr)));
  if (limits == nullptr) return X509_get_ext_by_NID(path[at], NID_name_constraints, -1) < 0;
  for (size_t i = 0; i < at; ++i) {
    const bool is_exempt = i > 0 && is_named_as_itself(path[i]);  // RFC 5280, 6.1.4
    if (!is_exempt && NAME_CONSTRAINTS_check(path[i], limits.get()) != X509_V_OK) return false;
  }
  return true;
}

// The same for path[at] as an authority: its right to issue, and how many others may stand below it.
bool may_issue(const Path& path, size_t at) {
  X509* const authority = path[at];
  const long most_below = X509_get_pathlen(authority);
  const auto below = std::count_if(path.begin() + 1, path.begin() + static_cast<std::ptrdiff_t>(at),
                                   [](X509* each) { return !is_named_as_itself(each); });
  return (X509_get_extension_flags(authority) & EXFLAG_CA) != 0 && may_sign_certificates(authority) &&
         (most_below < 0 || below <= most_below) && permits_names(path, at);
}

// The last one is the trusted end.
bool holds(const Path& path, bool is_server) {
  for (size_t i = 0; i + 1 < path.size(); ++i) {
    const bool is_good = is_valid_now(path[i]) && is_understood(path[i]) && has_good_key(path[i]) &&
                         has_good_signature(path[i], path[i + 1]);
    if (!is_good || (i > 0 && !may_issue(path, i))) return false;
  }
  X509* const end = path.back();
  return is_well_formed(end) && has_good_key(end) && may_issue_as_trusted(end) &&
         may_speak(path[0], is_server);
}

// Up to the one that is trusted; empty: Java would not trust it either.
Path trusted_path(X509_STORE_CTX* context, bool is_server) {
  const std::vector<X509*> trusted = trusted_by(context);
  Path path{X509_STORE_CTX_get0_cert(context)};
  if (contains(trusted, path[0])) return path;
  while (path.size() < kLongestPath) {
    for (X509* const anchor : trusted) {
      if (!is_named_as_issuer(anchor, path.back())) continue;
      path.push_back(anchor);
      if (holds(path, is_server)) return path;
      path.pop_back();
    }
    X509* const next = shown_issuer(context, path);
    if (next == nullptr) return {};
    path.push_back(next);
  }
  return {};
}

// --- OpenSSL's side

void free_reason(void*, void* reason, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<std::string*>(reason);
}

int reason_index() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, free_reason);
  return index;
}

void note_reason(SSL* connection, int error) {
  delete static_cast<std::string*>(SSL_get_ex_data(connection, reason_index()));
  SSL_set_ex_data(connection, reason_index(), new std::string(X509_verify_cert_error_string(error)));
}

void believe(X509_STORE_CTX* context, const Path& path) {
  STACK_OF(X509)* const chain = sk_X509_new_null();
  for (X509* const each : path) {
    X509_up_ref(each);
    sk_X509_push(chain, each);
  }
  X509_STORE_CTX_set0_verified_chain(context, chain);
  X509_STORE_CTX_set_error(context, X509_V_OK);
}

int verify(X509_STORE_CTX* context) {
  auto* const connection =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const bool is_server = SSL_is_server(connection) == 0;
  if (X509_verify_cert(context) == 1) return 1;
  const int error = X509_STORE_CTX_get_error(context);
  const Path path = trusted_path(context, is_server);
  ERR_clear_error();
  if (path.empty()) return 0;
  note_reason(connection, error);
  believe(context, path);
  return 1;
}

// Java's objection to a chain that OpenSSL has verified, or X509_V_OK.
int objection_to(const STACK_OF(X509) * chain, bool is_client) {
  const int length = sk_X509_num(chain);
  if (is_client && !may_sign(sk_X509_value(chain, 0))) return X509_V_ERR_KEYUSAGE_NO_DIGITAL_SIGNATURE;
  if (length > 1 && !may_issue_as_trusted(sk_X509_value(chain, length - 1))) return X509_V_ERR_INVALID_CA;
  for (int i = 0; i < length; ++i) {
    if (has_unusual_curve(sk_X509_value(chain, i))) return X509_V_ERR_UNSUPPORTED_SIGNATURE_ALGORITHM;
  }
  return X509_V_OK;
}

// Not trusted_by(), because other threads add the system's CAs to the store as they need them.
bool is_itself_trusted(X509_STORE_CTX* context) {
  const X509* const own = X509_STORE_CTX_get0_cert(context);
  const CertificateStackPtr namesakes(X509_STORE_CTX_get1_certs(context, X509_get_subject_name(own)));
  for (int i = 0; i < sk_X509_num(namesakes.get()); ++i) {
    if (X509_cmp(sk_X509_value(namesakes.get(), i), own) == 0) return true;
  }
  return false;
}

// OpenSSL reports the peer's own certificate last. It also calls this to complete the local chain, and then
// there is no connection.
int apply_objections(int is_valid, X509_STORE_CTX* context) {
  const auto* const connection =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (is_valid != 1 || connection == nullptr || X509_STORE_CTX_get_error_depth(context) != 0) return is_valid;
  const int objection = objection_to(X509_STORE_CTX_get0_chain(context), SSL_is_server(connection) != 0);
  if (objection == X509_V_OK || is_itself_trusted(context)) return 1;
  X509_STORE_CTX_set_error(context, objection);
  return 0;
}

// --- Names

// An extension that cannot be read may name one.
bool has_alternative_host(const X509* certificate) {
  if (X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) < 0) return false;
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const int type = sk_GENERAL_NAME_value(names.get(), i)->type;
    if (type == GEN_DNS || type == GEN_IPADD) return true;
  }
  return names == nullptr;
}

// Empty if the text is no IP address.
std::string address_bytes(const std::string& text) {
  std::string bytes(sizeof(in6_addr), '\0');
  if (text.find('\0') != std::string::npos) return {};
  if (::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return bytes.substr(0, sizeof(in_addr));
  return ::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1 ? bytes : std::string();
}

bool wildcard_covers(std::string_view pattern, std::string_view host) {
  const size_t star = pattern.find('*');
  if (star == std::string_view::npos || host.size() < pattern.size() - 1) return false;
  const std::string_view covered = host.substr(star, host.size() - (pattern.size() - 1));
  return covered.find('.') == std::string_view::npos &&
         to_lower(host.substr(0, star)) == to_lower(pattern.substr(0, star)) &&
         to_lower(host.substr(star + covered.size())) == to_lower(pattern.substr(star + 1));
}

using SecurityCallback = int (*)(const SSL*, const SSL_CTX*, int, int, int, void*, void*);

SecurityCallback usual_security() {
  static const SecurityCallback usual = [] {
    const SslContextPtr fresh(SSL_CTX_new(TLS_method()));
    return SSL_CTX_get_security_callback(fresh.get());
  }();
  return usual;
}

// Certificates are judged above. What signs a handshake is as strong as ever; but whoever has a certificate
// that is signed with SHA-1 may show it only if that is said to be understood.
int permit(const SSL* connection, const SSL_CTX* context, int operation, int bits, int nid, void* other,
           void* more) {
  const int what = operation & ~SSL_SECOP_PEER;
  if (what == SSL_SECOP_EE_KEY || what == SSL_SECOP_CA_KEY || what == SSL_SECOP_CA_MD) return 1;
  if (operation == SSL_SECOP_SIGALG_SUPPORTED && nid == NID_sha1) return 1;
  return usual_security()(connection, context, operation, bits, nid, other, more);
}

}  // namespace

void allow_keys_as_java(SSL_CTX* context) {
  SSL_CTX_set_security_callback(context, permit);
}

bool verify_as_java(X509_STORE_CTX* context) {
  return verify(context) == 1;
}

void refuse_as_java(SSL_CTX* context) {
  X509_STORE_set_verify_cb(SSL_CTX_get_cert_store(context), apply_objections);
  X509_VERIFY_PARAM* const parameters = SSL_CTX_get0_param(context);
  X509_VERIFY_PARAM_add0_policy(parameters, OBJ_nid2obj(NID_any_policy));
  X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_POLICY_CHECK);
}

bool may_issue_in_java(X509* certificate) {
  return may_issue_as_trusted(certificate) && !has_unusual_curve(certificate);
}

std::string last_common_name(const X509* certificate) {
  const X509_NAME* const name = X509_get_subject_name(certificate);
  for (int i = X509_NAME_entry_count(name) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    if (OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) != NID_commonName) continue;
    unsigned char* utf8 = nullptr;
    const int length = ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(entry));
    if (length < 0) return {};
    std::string text(reinterpret_cast<const char*>(utf8), static_cast<size_t>(length));
    OPENSSL_free(utf8);
    return text;
  }
  return {};
}

bool has_address_as_common_name(const X509* certificate, const std::string& address) {
  if (certificate == nullptr || has_alternative_host(certificate)) return false;
  const std::string bytes = address_bytes(address);
  return !bytes.empty() && bytes == address_bytes(last_common_name(certificate));
}

bool has_wildcard_for(const X509* certificate, const std::string& host) {
  if (certificate == nullptr) return false;
  if (!has_alternative_host(certificate)) return wildcard_covers(last_common_name(certificate), host);
  if (!address_bytes(host).empty()) return false;
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS) continue;
    const std::string_view pattern(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                                   static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
    if (wildcard_covers(pattern, host)) return true;
  }
  return false;
}

std::string indulgence_of(const SSL* connection) {
  const auto* const reason = static_cast<const std::string*>(SSL_get_ex_data(connection, reason_index()));
  return reason == nullptr ? "" : *reason;
}

}  // namespace paddock::certs
