#include "server/config/settings/security_checks.h"

#include <fmt/ranges.h>
#include <openssl/evp.h>

#include <algorithm>
#include <initializer_list>
#include <set>

#include "protocol/base/text.h"
#include "server/config/apache_reading.h"
#include "server/config/known_keys.h"
#include "server/config/nearest_key.h"
#include "server/config/settings/port_list.h"
#include "server/config/settings/tls_settings.h"
#include "znode/acls/principal_name.h"

namespace paddock {
namespace {

constexpr const char* kEtcdTlsGroup = "paddock.etcd.ssl.";

// A digest is "user:" and the base64 form of a hash.
bool is_digest_of(const std::string& algorithm, std::string_view digest) {
  EVP_MD* const hash = EVP_MD_fetch(nullptr, algorithm.c_str(), nullptr);
  const auto bytes = static_cast<size_t>(hash == nullptr ? 0 : EVP_MD_get_size(hash));
  EVP_MD_free(hash);
  const size_t colon = digest.find(':');
  return colon != std::string_view::npos && digest.size() - colon - 1 == (bytes + 2) / 3 * 4;
}

std::string_view reason_for_unused_store(std::string_view prefix, std::string_view store) {
  if (prefix == kQuorumTls) return "because it applies only between servers";
  if (store == "client.keyStore") return "because only the etcd port uses TLS";
  return "because the etcd port has a store of its own, and no other port uses TLS";
}

class SecurityChecks {
 public:
  SecurityChecks(const config::Config& config, const Settings& settings, std::vector<std::string>& ignored)
      : config_(config), settings_(settings), ports_(ports_of(settings)), ignored_(ignored) {}

  void run() {
    check_admin_port();
    check_client_tls();
    check_quorum_tls();
    check_metrics_tls();
    check_etcd_tls();
    check_peer_logins();
    check_client_logins();
    check_isolation();
    check_providers();
    check_java_settings();
  }

 private:
  using Keys = std::vector<std::string>;
  using Names = std::initializer_list<std::string_view>;

  // --- Reporting

  // A key that is empty or turns something off asks for nothing.
  bool asks(config::KeyName key) const {
    const std::string value = to_lower(trim(config_.property(key).value_or("")));
    return !value.empty() && value != "false" && value != "none";
  }

  bool has_value(config::KeyName key, std::string_view value) const {
    return to_lower(trim(config_.property(key).value_or(""))) == value;
  }

  static Keys with(Keys keys, config::KeyNames more) {
    for (const config::KeyName key : more) keys.emplace_back(key.name);
    return keys;
  }

  // Only the first reason for a key is reported.
  void report(config::KeyNames keys, std::string_view reason) { report(with({}, keys), reason); }
  void report(Keys keys, std::string_view reason) {
    std::erase_if(keys,
                  [this](const std::string& key) { return !asks(key) || !reported_.insert(key).second; });
    if (!keys.empty()) ignored_.push_back(fmt::format("{}, {}", fmt::join(keys, ", "), reason));
  }

  Keys keys_with(std::string_view prefix) const {
    Keys keys;
    for (const auto& entry : config_.properties) {
      const bool is_quorums = prefix == kClientTls && entry.first.starts_with(kQuorumTls);
      if (entry.first.starts_with(prefix) && !is_quorums) keys.push_back(entry.first);
    }
    return keys;
  }

  // --- TLS

  std::vector<const Port*> tls_ports(Names names) const {
    std::vector<const Port*> found;
    for (const Port& port : ports_) {
      if (port.tls && std::ranges::count(names, port.name) > 0) found.push_back(&port);
    }
    return found;
  }

  // Other unknown keys have been reported by the parser. One list of versions or cipher suites is often given
  // to both groups, as etcd's flags do, and has an effect if either is in use.
  Keys tls_keys(const std::string& prefix, bool is_other_group_used = false) const {
    Keys keys = keys_with(prefix);
    std::erase_if(keys, [&](const std::string& key) {
      const std::string name = key.substr(prefix.size());
      const bool is_shared = is_other_group_used && (name == "enabledProtocols" || name == "ciphersuites") &&
                             config_.property(kClientTls + name) == config_.property(kQuorumTls + name);
      return is_shared || config::find_known_key(key) == nullptr;
    });
    return keys;
  }

  // `users`: the ports that speak TLS with keys of this group.
  void check_stores(const std::string& prefix, const std::vector<const Port*>& users) {
    for (const std::string_view store : {"keyStore", "trustStore", "client.keyStore", "server.trustStore"}) {
      const std::string group = fmt::format("{}{}.", prefix, store);
      const std::string location = config_.property(group + "location").value_or("");
      const auto uses = [&](const Port* port) {
        const auto file = store.ends_with("keyStore") ? &net::TlsOptions::keys : &net::TlsOptions::trusted;
        return ((*port->tls).*file).location == location ||
               (port->tls->for_outgoing().*file).location == location;
      };
      if (location.empty()) {
        report(tls_keys(group), fmt::format("because {}location is not set", group));
      } else if (std::ranges::none_of(users, uses)) {
        report(tls_keys(group), reason_for_unused_store(prefix, store));
      } else if (asks(group + "passwordPath")) {
        report({group + "password"}, fmt::format("because {}passwordPath takes precedence", group));
      }
    }
    if (has_value(prefix + "protocol", "tlsv1.2") &&
        config_.property(prefix + "enabledProtocols").value_or("").find("TLSv1.3") != std::string::npos) {
      report({prefix + "protocol"}, fmt::format("because {}enabledProtocols takes precedence", prefix));
    }
    if (has_value(prefix + "hostnameVerification", "false")) {
      report({prefix + "clientHostnameVerification"},
             fmt::format("because {}hostnameVerification is false", prefix));
    }
  }

  void check_certificate_use(const std::string& prefix, const std::vector<const Port*>& users) {
    const auto verifies = [](const Port* port) {
      return port->tls->peer_certificate != net::TlsOptions::PeerCertificate::ignored;
    };
    if (std::ranges::any_of(users, verifies)) return;
    report({prefix + "trustStore.location", prefix + "server.trustStore.location", prefix + "crl",
            prefix + "ocsp", prefix + "clientAuth", prefix + "clientHostnameVerification"},
           "because no client is asked for a certificate");
  }

  void report_plaintext(config::KeyName key, const Port& port) {
    if (port.accepts_plaintext) report({key}, "for plaintext connections to " + port.report().address);
  }

  void check_client_tls() {
    if (settings_.clients.port < 0) report({"client.portUnification"}, "because clientPort is not set");
    const auto users = tls_ports({"client", "secure_client", "etcd", "etcd_metrics"});
    if (users.empty()) {
      report(with(tls_keys(kClientTls, config_.flag("sslQuorum")),
                  {"client.certReload", "paddock.tlsResumption"}),
             "because no client port uses TLS (set secureClientPort)");
    } else {
      check_stores(kClientTls, users);
      check_certificate_use(kClientTls, users);
      if (has_value("ssl.protocol", "tlsv1.2") && !asks("ssl.enabledProtocols"))
        report({"ssl.protocol"}, "because only ssl.enabledProtocols limits the client port, as in ZooKeeper");
    }
    if (asks("ssl.crl") || asks("ssl.ocsp"))
      report({"paddock.tlsResumption"}, "because revocation is checked");
    if (has_value("ssl.clientAuth", "need")) {
      for (const Port* port : tls_ports({"client"})) report_plaintext("ssl.clientAuth", *port);
    }
    const auto& tls = settings_.clients.tls;
    if (!tls || tls->peer_certificate == net::TlsOptions::PeerCertificate::ignored)
      report(keys_with("X509AuthenticationProvider.superUser"),
             "because no ZooKeeper client is asked for a certificate");
  }

  void check_quorum_tls() {
    // The only member of a cluster may be set up for the members that it will have.
    if (!settings_.peers && !config_.membership.members.empty() && asks("sslQuorum")) return;
    if (!settings_.peers) report({"sslQuorum", "portUnification"}, "because this server is standalone");
    const auto users = tls_ports({"quorum", "admin"});
    if (users.empty()) {
      return report(
          with(tls_keys(kQuorumTls, !tls_ports({"client", "secure_client", "etcd", "etcd_metrics"}).empty()),
               {"sslQuorumReloadCertFiles"}),
          "because neither sslQuorum nor admin.forceHttps applies");
    }
    check_stores(kQuorumTls, users);
    const auto peers = tls_ports({"quorum"});
    if (peers.empty()) {
      report({"ssl.quorum.clientAuth"}, "because the admin port follows admin.needClientAuth");
      report({"ssl.quorum.hostnameVerification", "ssl.quorum.clientHostnameVerification"},
             "because it applies only between servers");
      return check_certificate_use(kQuorumTls, users);
    }
    if (has_value("ssl.quorum.clientAuth", "need")) report_plaintext("ssl.quorum.clientAuth", *peers.front());
    if (has_value("ssl.quorum.clientAuth", "none")) {
      report({"ssl.quorum.clientHostnameVerification", "ssl.quorum.client.keyStore.location",
              "ssl.quorum.server.trustStore.location"},
             "because ssl.quorum.clientAuth is none");
    }
  }

  void check_metrics_tls() {
    const auto users = tls_ports({"metrics", "secure_metrics"});
    if (!settings_.admin.metrics && !settings_.admin.secure_metrics) {
      return report(with(tls_keys(kMetricsTls), {"metricsProvider.httpsPort"}),
                    "because metricsProvider.className is not the Prometheus provider");
    }
    if (users.empty()) return report(tls_keys(kMetricsTls), "because metricsProvider.httpsPort is not set");
    check_stores(kMetricsTls, users);
    check_certificate_use(kMetricsTls, users);
    for (const Port& port : ports_) {
      if (port.name == "metrics") report_plaintext("metricsProvider.ssl.need.client.auth", port);
    }
  }

  // etcd_settings() reports what concerns an etcd port in plaintext.
  void check_etcd_tls() {
    if (!settings_.etcd.port) {
      return report(with(tls_keys(kEtcdTlsGroup), {"paddock.etcd.tls", "paddock.etcd.certificateUsers"}),
                    "because there is no etcd port");
    }
    const auto& tls = settings_.etcd.port->tls;
    if (!tls || tls->peer_certificate == net::TlsOptions::PeerCertificate::ignored)
      report({"paddock.etcd.certificateUsers"}, "because no etcd client is asked for a certificate");
    const auto users = tls_ports({"etcd", "etcd_metrics"});
    if (!users.empty()) check_certificate_use(kEtcdTlsGroup, users);
    for (const std::string store : {"keyStore.", "trustStore."}) {
      const std::string group = kEtcdTlsGroup + store;
      if (asks(group + "location")) continue;
      report(tls_keys(group), fmt::format("because {}location is not set", group));
    }
  }

  void check_admin_port() {
    // Java classes may have keys in this group, so the parser accepts any.
    for (const std::string& key : keys_with("admin.")) {
      if (config::find_known_key(key) != nullptr) continue;
      const std::string meant = config::nearest_key(key);
      ignored_.push_back(key + ", which is unknown" +
                         (meant.empty() ? "" : " (did you mean " + meant + "?)"));
    }
    const auto admin = std::ranges::find(ports_, std::string_view("admin"), &Port::name);
    if (admin == ports_.end()) {
      report({"admin.forceHttps", "admin.portUnification", "admin.needClientAuth"},
             "because admin.enableServer is false");
    } else if (admin->tls) {
      report_plaintext("admin.needClientAuth", *admin);
    } else {
      report({"admin.needClientAuth"}, "because admin.forceHttps is not set");
    }
  }

  // --- Logins

  void check_peer_logins() {
    if (!settings_.peers) return report(keys_with("quorum.auth."), "because this server is standalone");
    if (!settings_.peers->logins)
      report(keys_with("quorum.auth."), "because quorum.auth.enableSasl is not set");
  }

  void check_client_logins() {
    const zookeeper::AccessOptions& access = settings_.zookeeper.access;
    if (!config_.flag("enforce.auth.enabled"))
      report({"enforce.auth.schemes"}, "because enforce.auth.enabled is not set");
    const std::vector<std::string>& schemes = access.required_schemes;
    if (std::ranges::count(schemes, "ip") > 0)
      report({"enforce.auth.enabled"}, "because every client satisfies the scheme ip");
    if (std::ranges::count(schemes, "digest") > 0) {
      report({"enforce.auth.enabled"},
             "because the scheme digest admits anybody, with any user name and password (list only x509 or "
             "sasl in enforce.auth.schemes, or protect the nodes with ACLs)");
    }
    if (std::ranges::any_of(schemes, [](const std::string& scheme) { return scheme != "sasl"; }))
      report({"sessionRequireClientSASLAuth"}, "for clients that use another of enforce.auth.schemes");
    if (!access.sasl) {
      report(with(keys_with("superUser"), {"SASLAuthenticationProvider.superPassword", "letAnySaslUserDoX",
                                           "kerberos.removeHostFromPrincipal",
                                           "kerberos.removeRealmFromPrincipal", "security.auth_to_local"}),
             "because no client can log in with SASL (set java.security.auth.login.config)");
    } else if (!access.sasl->passwords.contains("super")) {
      report({"SASLAuthenticationProvider.superPassword"}, "because the JAAS section has no user_super");
    }
    constexpr const char* kSuperDigest = "DigestAuthenticationProvider.superDigest";
    const znode::Options& tree = settings_.znode;
    if (!tree.digest_auth) report({kSuperDigest}, "because DigestAuthenticationProvider.enabled is false");
    if (!is_digest_of(tree.digest_algorithm, tree.super_digest))
      report({kSuperDigest},
             fmt::format("because it is not USER:HASH with a {} hash", tree.digest_algorithm));
    if (!settings_.replica.audit) report({"paddock.audit.file"}, "because audit.enable is not set");
  }

  void check_isolation() {
    if (settings_.znode.skip_acl) report({"paddock.isolation"}, "because skipACL is set");
    const Keys readers = keys_with("paddock.reader.");
    const auto& tls = settings_.clients.tls;
    if (!tls || tls->peer_certificate == net::TlsOptions::PeerCertificate::ignored)
      report(readers, "because no ZooKeeper client is asked for a certificate");
    for (const std::string& key : readers) {
      const std::string& subject = config_.properties.at(key).value;
      if (!znode::is_distinguished_name(subject))
        report({key}, "because it is not a certificate's subject, such as CN=bob");
      if (subject == settings_.znode.x509_super_user ||
          settings_.zookeeper.access.super_subjects.contains(subject))
        report({key}, fmt::format("because {} is a super user", subject));
    }
  }

  void check_providers() {
    for (const std::string& key : keys_with("authProvider.")) {
      const std::string& name = config_.properties.at(key).value;
      const auto is_named = [&name](std::string_view kind) {
        return name.ends_with(fmt::format(".{}AuthenticationProvider", kind));
      };
      if (std::ranges::none_of(Names{"SASL", "Ensemble", "X509", "IP", "Digest"}, is_named))
        report({key}, fmt::format("because Paddock cannot run the Java class {}", name));
      if (is_named("Ensemble") && !config_.property("ensembleAuthName"))
        report({key}, "because ensembleAuthName is not set");
    }
    if (!settings_.zookeeper.access.ensemble)
      report({"ensembleAuthName"}, "because no authProvider.N names EnsembleAuthenticationProvider");
  }

  // Unknown -D options are not reported otherwise, because most of them tune the JVM.
  void check_java_settings() {
    report({"fips-mode"}, "because OpenSSL's own configuration selects the FIPS provider");
    Keys keys;
    for (const char* prefix : {"javax.net.ssl.", "jdk.tls.", "jdk.certpath.", "com.sun.net.ssl.",
                               "com.sun.security.", "java.security.properties", "ocsp."}) {
      for (std::string& key : keys_with(prefix)) {
        const bool is_obeyed = key == config::kJvmRevocation && config::asks_jvm_for_revocation(config_);
        if (!config_.written.contains(key) && !is_obeyed) keys.push_back(std::move(key));
      }
    }
    report(keys, "because only a JVM reads it (use the ssl.* keys)");
  }

  const config::Config& config_;
  const Settings& settings_;
  const std::vector<Port> ports_;
  std::vector<std::string>& ignored_;
  std::set<std::string> reported_;
};

}  // namespace

void check_security_settings(const config::Config& config, const Settings& settings,
                             std::vector<std::string>& ignored) {
  SecurityChecks(config, settings, ignored).run();
}

std::vector<std::string> unsupported_restrictions(const config::Config& config, const Settings& settings) {
  bool trusts_system = false;
  bool verifies_clients = false;
  for (const Port& port : ports_of(settings)) {
    if (!port.tls || port.tls->trusts_anyone) continue;
    const bool verifies = port.tls->peer_certificate != net::TlsOptions::PeerCertificate::ignored;
    const bool is_client_port = port.name == "client" || port.name == "secure_client";
    verifies_clients = verifies_clients || (is_client_port && verifies);
    if (port.name == "quorum" && port.tls->for_outgoing().trusted.location.empty()) trusts_system = true;
  }
  std::vector<std::string> found;
  if (trusts_system && config.defines.contains("javax.net.ssl.trustStore")) {
    found.emplace_back(
        "javax.net.ssl.trustStore is not supported, so certificates of the system's CAs are accepted; set "
        "ssl.quorum.trustStore.location instead");
  }
  const std::string provider = config.text("authProvider.x509");
  if (verifies_clients && !provider.empty() &&
      provider != "org.apache.zookeeper.server.auth.X509AuthenticationProvider") {
    found.emplace_back(
        "authProvider.x509 names a Java class that Paddock cannot run, so every trusted certificate is "
        "accepted; narrow the trust store, and remove this key");
  }
  return found;
}

}  // namespace paddock
