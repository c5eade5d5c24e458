#include "protocol/certs/context_keys.h"

#include "protocol/certs/key_choice.h"
#include "protocol/certs/store_entries.h"

namespace paddock::certs {

Status use_key(SSL_CTX* context, const KeyFile& file, const std::string& setting) {
  auto keys = load_keys(file, setting);
  if (!keys) return keys.fault();
  const Status used = use_best_keys(context, std::move(*keys));
  if (!used) return make_fault("{}: {}: {}", setting, file.location, used.fault().message);
  return ok_status();
}

Status use_trusted(SSL_CTX* context, const KeyFile& file, const std::string& setting) {
  if (file.location.empty()) {
    SSL_CTX_set_default_verify_paths(context);
    return ok_status();
  }
  const auto loaded = load_trusted(file, setting);
  if (!loaded) return loaded.fault();
  X509_STORE* const store = SSL_CTX_get_cert_store(context);
  for (const CertificatePtr& each : *loaded) {
    X509_STORE_add_cert(store, each.get());
    SSL_CTX_add_client_CA(context, each.get());
  }
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  return ok_status();
}

}  // namespace paddock::certs
