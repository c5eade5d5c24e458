#include "server/config/settings/tls_settings.h"

#include <algorithm>

#include "protocol/base/text.h"
#include "server/config/apache_reading.h"

namespace paddock {
namespace {

using PeerCertificate = net::TlsOptions::PeerCertificate;

std::vector<std::string> split_list(const std::string& text) {
  const auto parts = parts_of(text, ',');
  return {parts.begin(), parts.end()};
}

// The end of a key's name, such as "keyStore.type". It compiles only if some group has such a key.
struct KeyEnd {
  consteval KeyEnd(const char* literal) : text(literal) {
    const auto has_it = [this](const config::KnownKey& key) { return key.name.ends_with(text); };
    if (std::ranges::none_of(config::known_keys(), has_it)) config::key_is_not_in_the_table();
  }
  std::string_view text;
};

// Reads one group of settings and keeps the first fault.
class Reader {
 public:
  Reader(const config::Config& config, std::string prefix) : config_(config), prefix_(std::move(prefix)) {}

  std::string text(KeyEnd end, std::string_view store = "") const { return config_.text(key(end, store)); }
  bool flag(KeyEnd end) const { return config_.flag(key(end)); }
  void refuse(KeyEnd end, const std::string& why, std::string_view store = "") {
    if (status_) status_ = config_.fault(key(end, store), why);
  }
  const Status& status() const { return status_; }

  certs::KeyFile file(const std::string& store) {
    certs::KeyFile file{text(".location", store), text(".password", store), to_upper(text(".type", store)),
                        text(".passwordPath", store)};
    const std::vector<std::string> known = {"", "JKS", "PEM", "PKCS12", "BCFKS"};
    if (std::find(known.begin(), known.end(), file.type) == known.end()) {
      refuse(".type", "'" + file.type + "' is not JKS, PEM, PKCS12 or BCFKS", store);
    }
    return file;
  }

  PeerCertificate peer_certificate() {
    if (prefix_ == kMetricsTls) {
      if (flag("need.client.auth")) return PeerCertificate::demanded;
      return flag("want.client.auth") ? PeerCertificate::taken : PeerCertificate::ignored;
    }
    const std::string wanted = to_upper(text("clientAuth"));
    if (wanted.empty() || wanted == "NEED") return PeerCertificate::demanded;
    if (wanted == "WANT") return PeerCertificate::taken;
    if (wanted != "NONE") refuse("clientAuth", "'" + wanted + "' is not need, want or none");
    return PeerCertificate::ignored;
  }

  // `name`: crl or ocsp. By default the metrics port does not accept a certificate that another port with
  // the same trust store rejects as revoked.
  bool checks_revocation(const std::string& name) const {
    const std::string trusted = text("trustStore.location");
    const bool by_default = name == "crl" && config::asks_jvm_for_revocation(config_);
    const auto is_set_for = [&](const std::string& other) {
      return config_.flag(other + name, by_default) &&
             (config_.property(other + "trustStore.location") == trusted ||
              config_.property(other + "server.trustStore.location") == trusted);
    };
    if (prefix_ != kMetricsTls) return config_.flag(prefix_ + name, by_default);
    return config_.flag(prefix_ + name, is_set_for(kClientTls) || is_set_for(kQuorumTls));
  }

  // As in ZooKeeper 3.10, server.trustStore replaces trustStore for incoming connections, and
  // client.keyStore replaces keyStore for outgoing ones.
  void separate_directions(net::TlsOptions& options) {
    const bool has_keys = !text("client.keyStore.location").empty();
    const bool has_trust = !text("server.trustStore.location").empty();
    if (!has_keys && !has_trust) return;
    const std::string key_store = has_keys ? "client.keyStore" : "keyStore";
    options.outgoing = net::TlsOptions::Outgoing{has_keys ? file(key_store) : options.keys, options.trusted,
                                                 key_store, prefix_ == kQuorumTls};
    if (!has_trust) return;
    options.trust_store = "server.trustStore";
    options.trusted = file(options.trust_store);
  }

  // enabledProtocols lists the versions, and protocol names the newest. ZooKeeper's client port ignores that.
  std::vector<std::string> protocols() const {
    const std::string enabled = text("enabledProtocols");
    if (!enabled.empty()) return split_list(enabled);
    const std::string newest = prefix_ == kClientTls ? "" : text("protocol");
    if (newest.empty() || newest == "TLSv1.3" || newest == "TLS") return {};
    return {newest};
  }

 private:
  std::string key(KeyEnd end, std::string_view store = "") const {
    return fmt::format("{}{}{}", prefix_, store, end.text);
  }

  const config::Config& config_;
  const std::string prefix_;
  Status status_ = ok_status();
};

}  // namespace

Result<net::TlsOptions> tls_options(const config::Config& config, const std::string& prefix) {
  const bool quorum = prefix == kQuorumTls;
  const bool clients = prefix == kClientTls;
  Reader reader(config, prefix);
  net::TlsOptions options;
  options.prefix = prefix;
  options.keys = reader.file("keyStore");
  options.keys.key_location = reader.text("keyStore.keyLocation");
  if (options.keys.location.empty() && !options.keys.key_location.empty()) {
    reader.refuse("keyStore.keyLocation", "set " + prefix + "keyStore.location to the key's certificate");
  }
  options.trusted = reader.file("trustStore");
  options.trusts_key_entries = prefix == kMetricsTls;
  if (clients || quorum) reader.separate_directions(options);
  options.peer_certificate = reader.peer_certificate();
  options.check_client_address =
      clients && reader.flag("hostnameVerification") && reader.flag("clientHostnameVerification");
  options.strict = config.property("paddock.hardening") == "strict";
  options.protocols = reader.protocols();
  options.ciphers = split_list(reader.text("ciphersuites"));
  if (quorum) options.reload = config.flag("sslQuorumReloadCertFiles");
  if (clients) options.reload = config.flag("client.certReload");
  if (clients) options.resumption = config.flag("paddock.tlsResumption");
  using Revocation = net::TlsOptions::Revocation;
  if (reader.checks_revocation("crl")) options.revocation = Revocation::by_crl;
  if (reader.checks_revocation("ocsp")) options.revocation = Revocation::by_ocsp;
  // ZooKeeper 3.10 checks nothing without crl or without a trust store, so its users may have such settings
  // with certificates that name no source.
  options.needs_revocation_source =
      options.strict || (reader.checks_revocation("crl") && !(quorum && options.trusted.location.empty()));
  if (!reader.text("context.supplier.class").empty()) {
    reader.refuse("context.supplier.class", "it names a Java class, which Paddock cannot run");
  }
  const bool checks_names = quorum ? reader.flag("hostnameVerification") : options.check_client_address;
  if (checks_names && reader.flag("allowReverseDnsLookup")) {
    reader.refuse("allowReverseDnsLookup",
                  quorum ? "a server is verified by the names in its server line"
                         : "a client is verified by its address only; reverse DNS is not used");
  }
  const std::string provider = reader.text("authProvider");
  if (!provider.empty() && provider != "x509") reader.refuse("authProvider", "only x509 is supported");
  if (!reader.status()) return reader.status().fault();
  return options;
}

}  // namespace paddock
