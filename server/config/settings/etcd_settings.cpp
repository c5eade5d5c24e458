#include "server/config/settings/etcd_settings.h"

#include <algorithm>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "protocol/config/urls.h"
#include "server/config/settings/numbers.h"
#include "server/config/settings/tls_settings.h"

namespace paddock {
namespace {

constexpr const char* kEtcdPort = "paddock.etcd.port";
constexpr const char* kEtcdTls = "paddock.etcd.tls";
constexpr const char* kEtcdUrl = "paddock.etcd.advertiseClientUrl";
constexpr const char* kEtcdStores = "paddock.etcd.ssl.";
constexpr const char* kEtcdAddress = "paddock.etcd.address";
constexpr const char* kEtcdListenUrls = "paddock.etcd.listenUrls";
constexpr const char* kEtcdMetricsUrls = "paddock.etcd.metricsUrls";
constexpr const char* kEtcdClientAuth = "paddock.etcd.ssl.clientAuth";
// Of a server's name and client URLs. Leaders of all versions accept an announcement of this size.
constexpr size_t kMaxAnnouncedBytes = 960;

using Transport = etcd::port::ListenerOptions::Transport;

std::string etcd_text(const config::Config& config, config::KeyName key) {
  return std::string(trim(config.property(key).value_or("")));
}

etcd::ServiceOptions etcd_service_options(Numbers& numbers) {
  etcd::ServiceOptions options;
  options.quota_bytes = numbers.get("paddock.etcd.quotaBytes");
  options.max_request_bytes = numbers.get_size("paddock.etcd.maxRequestBytes");
  options.max_txn_ops = numbers.get_size("paddock.etcd.maxTxnOps");
  options.auto_compaction_ms = numbers.get("paddock.etcd.autoCompactionSeconds") * 1000;
  options.auto_compaction_revisions = numbers.get("paddock.etcd.autoCompactionRevisions");
  options.progress_interval_ms = numbers.get("paddock.etcd.progressIntervalMs");
  options.request_timeout_ms = numbers.get("paddock.etcd.requestTimeoutMs");
  options.token_ttl_ms = numbers.get("paddock.etcd.tokenTtlSeconds") * 1000;
  options.max_learners = numbers.get_size("paddock.etcd.maxLearners");
  options.bcrypt_cost = numbers.get_int("paddock.etcd.bcryptCost");
  return options;
}

const zab::Member* own_member(const config::Config& config) {
  if (config.unlisted_self) return &*config.unlisted_self;
  const auto self = config.membership.members.find(ServerId{config.server_id});
  return config.is_standalone() || self == config.membership.members.end() ? nullptr : &self->second;
}

// Each store that paddock.etcd.ssl.* names replaces that of the client port.
Result<net::TlsOptions> etcd_tls_options(const config::Config& config) {
  auto tls = tls_options(config, kClientTls);
  if (!tls) return tls;
  auto own = tls_options(config, kEtcdStores);
  if (!own) return own;
  tls->ignores_key_usage = config.flag("paddock.etcd.ignoreKeyUsage");
  if (!own->keys.location.empty()) tls->keys = own->keys;
  if (!own->trusted.location.empty()) tls->trusted = own->trusted;
  if (!own->keys.location.empty() || !own->trusted.location.empty()) {
    tls->prefix = kEtcdStores;
    tls->trust_store = own->trust_store;
  }
  tls->outgoing.reset();
  if (config.property(kEtcdClientAuth)) tls->peer_certificate = own->peer_certificate;
  if (tls->keys.location.empty()) {
    return config.fault(
        kEtcdTls,
        "TLS needs a key and a certificate; set paddock.etcd.ssl.keyStore.location or ssl.keyStore.location");
  }
  // The common name of a certificate is an etcd user, so the system's CAs must not be able to issue one.
  if (tls->trusted.location.empty() && tls->peer_certificate != net::TlsOptions::PeerCertificate::ignored) {
    return config.fault(kEtcdTls,
                        "client certificates need a CA; set paddock.etcd.ssl.trustStore.location or "
                        "ssl.trustStore.location, or set paddock.etcd.ssl.clientAuth=none");
  }
  return tls;
}

// Returns a key of paddock.etcd.ssl.* that needs TLS, or nothing.
std::string etcd_key_needing_tls(const config::Config& config) {
  const std::string client_auth = to_lower(etcd_text(config, kEtcdClientAuth));
  if (!client_auth.empty() && client_auth != "none") return kEtcdClientAuth;
  for (const config::KeyName key :
       config::KeyNames{"paddock.etcd.ssl.keyStore.location", "paddock.etcd.ssl.keyStore.keyLocation",
                        "paddock.etcd.ssl.trustStore.location"}) {
    if (config.property(key)) return std::string(key.name);
  }
  return "";
}

// By default the port is as secure as the client port, so that it never opens a way around TLS.
Result<Transport> etcd_transport(const config::Config& config) {
  const std::string mode = to_lower(etcd_text(config, kEtcdTls));
  if (mode.empty())
    return !etcd_key_needing_tls(config).empty() || config.client_port < 0 ? Transport::tls
                                                                           : Transport::plain;
  if (mode == "true") return Transport::tls;
  if (mode == "false") return Transport::plain;
  if (mode == "optional") return Transport::either;
  return config.fault(kEtcdTls, fmt::format("'{}' is not true, false or optional", mode));
}

Status add_etcd_port(const config::Config& config, int32_t number, etcd::port::ServerOptions& port) {
  const auto transport = etcd_transport(config);
  if (!transport) return transport.fault();
  std::string host = config.client_port >= 0 ? config.client_port_address : config.secure_client_port_address;
  if (const std::string address = etcd_text(config, kEtcdAddress); !address.empty()) {
    const bool has_brackets = address.starts_with('[') && address.ends_with(']');
    host = has_brackets ? address.substr(1, address.size() - 2) : address;
    if (!config::is_host(host)) {
      return config.fault(kEtcdAddress,
                          fmt::format("'{}' is not one host name or IP address without a scheme and a port; "
                                      "for several addresses, set {}",
                                      address, kEtcdListenUrls));
    }
  }
  port.listeners.push_back({kEtcdPort, host, number, *transport});
  return ok_status();
}

// As in etcd, an address that is listed with both schemes accepts both.
Status add_etcd_listeners(const config::Config& config, config::KeyName key, bool is_status_only,
                          etcd::port::ServerOptions& port) {
  const auto urls = config::parse_urls(etcd_text(config, key));
  if (!urls) return config.fault(key, urls.fault().message);
  for (const config::Url& url : *urls) {
    const std::string address = is_wildcard_host(url.host) ? "" : url.host;
    const Transport transport = url.has_tls ? Transport::tls : Transport::plain;
    const auto same = std::ranges::find_if(port.listeners, [&](const etcd::port::ListenerOptions& other) {
      return other.setting == key.name && other.address == address && other.port == url.port;
    });
    if (same == port.listeners.end()) {
      port.listeners.push_back({std::string(key.name), address, url.port, transport, is_status_only});
    } else if (same->transport != transport) {
      same->transport = Transport::either;
    }
  }
  return ok_status();
}

Status set_etcd_listeners(const config::Config& config, int32_t number, etcd::port::ServerOptions& port) {
  const bool has_urls = !parts_of(etcd_text(config, kEtcdListenUrls), ',').empty();
  for (const config::KeyName key : config::KeyNames{kEtcdPort, kEtcdAddress, kEtcdTls}) {
    if (has_urls && !etcd_text(config, key).empty())
      return config.fault(key, fmt::format("{} replaces this key; remove one of them", kEtcdListenUrls));
  }
  Status added = has_urls ? add_etcd_listeners(config, kEtcdListenUrls, false, port)
                          : add_etcd_port(config, number, port);
  return added ? add_etcd_listeners(config, kEtcdMetricsUrls, true, port) : added;
}

Status set_etcd_tls(const config::Config& config, etcd::port::ServerOptions& port,
                    std::vector<std::string>& ignored) {
  const auto is_plain = [](const etcd::port::ListenerOptions& each) {
    return each.transport == Transport::plain;
  };
  const std::string key = etcd_key_needing_tls(config);
  const bool needs_certificate = to_lower(etcd_text(config, kEtcdClientAuth)) == "need";
  const bool has_tls = !std::ranges::all_of(port.listeners, is_plain);
  for (const etcd::port::ListenerOptions& listener : port.listeners) {
    if (needs_certificate && !listener.is_status_only && listener.transport != Transport::tls) {
      ignored.push_back(fmt::format(
          "{}=need, for plaintext clients of {}", kEtcdClientAuth,
          join_host_port(listener.address.empty() ? "0.0.0.0" : listener.address, listener.port)));
    }
  }
  if (needs_certificate && !has_tls) {
    return config.fault(
        kEtcdClientAuth,
        "client certificates need TLS, but the etcd port accepts only plaintext; enable TLS, or "
        "remove this key");
  }
  if (!has_tls) {
    if (!key.empty()) ignored.push_back(key + ", because the etcd port accepts only plaintext");
    return ok_status();
  }
  auto tls = etcd_tls_options(config);
  if (!tls) return tls.fault();
  port.tls = std::move(*tls);
  return ok_status();
}

// One such listener is enough, because a further one in plaintext is usually for loopback only.
bool requires_etcd_certificates(const etcd::port::ServerOptions& port) {
  return port.tls && port.tls->peer_certificate == net::TlsOptions::PeerCertificate::demanded &&
         std::ranges::any_of(port.listeners, [](const etcd::port::ListenerOptions& listener) {
           return listener.transport == Transport::tls && !listener.is_status_only;
         });
}

Result<std::vector<config::Url>> etcd_client_urls(const config::Config& config, const AdminSettings& admin,
                                                  const etcd::port::ListenerOptions& listener) {
  auto urls = config::parse_urls(etcd_text(config, kEtcdUrl));
  if (!urls) return config.fault(kEtcdUrl, urls.fault().message);
  for (const config::Url& url : *urls) {
    // Many configurations of etcd advertise their listen URLs, and etcd accepts that.
    if (listener.setting == kEtcdListenUrls || (url.port != 0 && !is_wildcard_host(url.host))) continue;
    return config.fault(
        kEtcdUrl,
        fmt::format("'{}' is not a URL that clients can reach, such as http://host:2379", url.text()));
  }
  if (!urls->empty()) return urls;
  std::string host = listener.address;
  const zab::Member* const self = own_member(config);
  if (is_wildcard_host(host) && self != nullptr && !self->quorum.empty()) host = self->quorum.front().host;
  if (is_wildcard_host(host)) host = admin.host_name.empty() ? "localhost" : admin.host_name;
  urls->push_back({listener.transport == Transport::tls, host, listener.port});
  return urls;
}

Status set_etcd_names(const config::Config& config, etcd::ServiceOptions& options) {
  constexpr const char* kNames = "paddock.etcd.memberNames";
  options.name = etcd_text(config, "paddock.etcd.name");
  const std::string names = etcd_text(config, kNames);
  for (const std::string_view entry : parts_of(names, ',')) {
    const size_t equals = entry.find('=');
    const auto id = parse_number(trim(entry.substr(0, equals)));
    if (!id || equals == std::string_view::npos || equals + 1 == entry.size())
      return config.fault(kNames, fmt::format("'{}' is not a server id and a name, such as 1=a", entry));
    options.member_names[*id] = trim(entry.substr(equals + 1));
  }
  return ok_status();
}

Status set_etcd_peer_urls(const config::Config& config, etcd::ServiceOptions& options,
                          std::vector<std::string>& ignored) {
  constexpr const char* kPeerUrl = "paddock.etcd.advertisePeerUrl";
  const auto urls = config::parse_urls(etcd_text(config, kPeerUrl));
  if (!urls) return config.fault(kPeerUrl, urls.fault().message);
  if (urls->size() > 1) return config.fault(kPeerUrl, "it takes one URL");
  const bool is_lone =
      config.has_member_changes() && config.membership.members.size() == 1 && !config.unlisted_self;
  if (!config.is_standalone() && (!is_lone || urls->empty())) {
    if (!urls->empty()) ignored.push_back(fmt::format("{}, because the server.N line applies", kPeerUrl));
    return ok_status();
  }
  config::Url url{false, "localhost", 2380};  // etcd's default
  if (!urls->empty()) {
    url = urls->front();
  } else if (!config.membership.members.empty()) {
    const zab::Address& address = config.membership.members.begin()->second.quorum.front();
    url = {options.has_peer_tls, address.host, address.port};
  }
  options.lone_peer_url = url.text();
  return ok_status();
}

Status set_etcd_client_urls(const config::Config& config, const std::vector<config::Url>& urls,
                            etcd::ServiceOptions& options) {
  constexpr size_t kFieldBytes = 3;
  size_t bytes = options.name.size();
  for (const config::Url& url : urls) {
    (options.client_url.empty() ? options.client_url : options.further_client_urls.emplace_back()) =
        url.text();
    bytes += url.text().size() + kFieldBytes;
  }
  if (bytes <= kMaxAnnouncedBytes) return ok_status();
  return config.fault(kEtcdUrl,
                      fmt::format("the URLs and the server's name exceed {} bytes", kMaxAnnouncedBytes));
}

}  // namespace

int64_t default_extra_packet_bytes(const config::Config& config, int64_t max_buffer) {
  constexpr int64_t kBytesBeyondRequest = 64 << 10;  // the user's name, the path and the headers
  if (!config.property("paddock.etcd.maxRequestBytes")) return max_buffer;
  Numbers numbers(config);  // etcd_settings() reports a fault
  const int64_t request_bytes = numbers.get("paddock.etcd.maxRequestBytes");
  return std::max(max_buffer, request_bytes + kBytesBeyondRequest - max_buffer);
}

bool has_etcd_port(const config::Config& config) {
  const auto port = config.number(kEtcdPort);
  return !port || *port != 0 || !parts_of(etcd_text(config, kEtcdListenUrls), ',').empty();
}

Result<EtcdSettings> etcd_settings(const config::Config& config, const AdminSettings& admin,
                                   std::vector<std::string>& ignored) {
  Numbers numbers(config);
  EtcdSettings settings{etcd_service_options(numbers), std::nullopt};
  settings.service.member_changes = config.has_member_changes();
  settings.service.strict_reconfig_check = config.flag("paddock.etcd.strictReconfigCheck");
  settings.service.has_peer_tls = config.flag("sslQuorum");
  settings.allows_local_backups = config.flag("paddock.etcd.localBackups");
  etcd::port::ServerOptions port;
  const int32_t number = numbers.get_int(kEtcdPort);
  port.max_connections = numbers.get_size("paddock.etcd.maxConnections");
  port.limits.max_streams = static_cast<uint32_t>(numbers.get("paddock.etcd.maxStreams"));
  port.handshake_timeout_ms = numbers.get("ssl.handshakeDetectionTimeoutMillis");
  if (!numbers.status()) return numbers.status().fault();
  if (!has_etcd_port(config)) {
    if (config.property(kEtcdMetricsUrls))
      ignored.push_back(fmt::format("{}, because there is no etcd port", kEtcdMetricsUrls));
    return settings;
  }

  // As in etcd, a request that is a little too large reaches the service and gets its clearer error.
  port.limits.max_message_bytes = settings.service.max_request_bytes + (512 << 10);
  port.has_gateway = config.flag("paddock.etcd.gateway");
  port.has_certificate_users = config.flag("paddock.etcd.certificateUsers");
  Status done = set_etcd_listeners(config, number, port);
  if (done) done = set_etcd_tls(config, port, ignored);
  if (done) done = set_etcd_names(config, settings.service);
  if (done) done = set_etcd_peer_urls(config, settings.service, ignored);
  if (!done) return done.fault();
  const auto urls = etcd_client_urls(config, admin, port.listeners.front());
  if (!urls) return urls.fault();
  if (auto fits = set_etcd_client_urls(config, *urls, settings.service); !fits) return fits.fault();
  settings.service.enabled = true;
  settings.service.requires_certificates = requires_etcd_certificates(port);
  settings.port = std::move(port);
  return settings;
}

}  // namespace paddock
