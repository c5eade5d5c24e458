#include "server/config/settings/etcd_settings.h"

#include <algorithm>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "server/config/settings/numbers.h"
#include "server/config/settings/tls_settings.h"

namespace paddock {
namespace {

constexpr const char* kEtcdPort = "paddock.etcd.port";
constexpr const char* kEtcdTls = "paddock.etcd.tls";
constexpr const char* kEtcdUrl = "paddock.etcd.advertiseClientUrl";
constexpr const char* kEtcdStores = "paddock.etcd.ssl.";

std::string etcd_text(const config::Config& config, const std::string& key) {
  return std::string(trim(config.property(key).value_or("")));
}

Fault etcd_fault(const config::Config& config, const std::string& key, const std::string& why) {
  const auto set = config.properties.find(key);
  return make_fault("{}{}: {}", set == config.properties.end() ? "" : set->second.source + ": ", key, why);
}

etcd::ServiceOptions etcd_service_options(Numbers& numbers) {
  constexpr int64_t kHuge = int64_t{1} << 50;
  etcd::ServiceOptions options;
  options.quota_bytes = numbers.get("paddock.etcd.quotaBytes", options.quota_bytes, 0, kHuge);
  options.max_request_bytes = static_cast<size_t>(numbers.get(
      "paddock.etcd.maxRequestBytes", static_cast<int64_t>(options.max_request_bytes), 1024, 16 << 20));
  options.max_txn_ops = static_cast<size_t>(
      numbers.get("paddock.etcd.maxTxnOps", static_cast<int64_t>(options.max_txn_ops), 1, 16'384));
  options.auto_compaction_ms =
      numbers.get("paddock.etcd.autoCompactionSeconds", 0, 0, Numbers::kIntMax) * 1000;
  options.auto_compaction_revisions = numbers.get("paddock.etcd.autoCompactionRevisions", 0, 0, kHuge);
  options.progress_interval_ms =
      numbers.get("paddock.etcd.progressIntervalMs", options.progress_interval_ms, 100, Numbers::kIntMax);
  options.request_timeout_ms =
      numbers.get("paddock.etcd.requestTimeoutMs", options.request_timeout_ms, 100, Numbers::kIntMax);
  options.token_ttl_ms =
      numbers.get("paddock.etcd.tokenTtlSeconds", options.token_ttl_ms / 1000, 1, 31'536'000) * 1000;
  options.bcrypt_cost = static_cast<int>(numbers.get("paddock.etcd.bcryptCost", options.bcrypt_cost, 4, 31));
  return options;
}

const zab::Member* own_member(const config::Config& config) {
  const auto self = config.membership.members.find(ServerId{config.server_id});
  return config.is_standalone() || self == config.membership.members.end() ? nullptr : &self->second;
}

Status check_etcd_port_is_free(const config::Config& config, const AdminSettings& admin,
                               const grpc::ServerOptions& port) {
  std::vector<std::pair<std::string, zab::Address>> used = {
      {"clientPort", {config.client_port_address, config.client_port}},
      {"secureClientPort", {config.secure_client_port_address, config.secure_client_port}},
  };
  const auto add = [&](const char* name, const std::optional<http::HttpPort>& other) {
    if (other) used.push_back({name, {other->address, other->port}});
  };
  add("admin.serverPort", admin.commands);
  add("metricsProvider.httpPort", admin.metrics);
  add("metricsProvider.httpsPort", admin.secure_metrics);
  if (const zab::Member* self = own_member(config)) {
    for (const zab::Address& address : self->quorum) used.emplace_back("this server's quorum port", address);
    for (const zab::Address& address : self->election)
      used.emplace_back("this server's election port", address);
    const auto master = config.number("observerMasterPort", 0);
    if (master) used.push_back({"observerMasterPort", {"", static_cast<int32_t>(*master)}});
  }
  for (const auto& [name, other] : used) {
    const bool overlaps =
        other.host == port.address || is_wildcard_host(other.host) || is_wildcard_host(port.address);
    if (other.port == port.port && overlaps) {
      return etcd_fault(
          config, kEtcdPort,
          fmt::format("{} is already used as {}; the etcd API needs a port of its own, usually 2379",
                      port.port, name));
    }
  }
  return ok_status();
}

// Each store that paddock.etcd.ssl.* names replaces that of the client port.
Result<net::TlsOptions> etcd_tls_options(const config::Config& config) {
  auto tls = tls_options(config, kClientTls);
  if (!tls) return tls;
  auto own = tls_options(config, kEtcdStores);
  if (!own) return own;
  if (!own->keys.location.empty()) tls->keys = own->keys;
  if (!own->trusted.location.empty()) tls->trusted = own->trusted;
  if (!own->keys.location.empty() || !own->trusted.location.empty()) tls->prefix = kEtcdStores;
  if (config.property("paddock.etcd.ssl.clientAuth")) tls->peer_certificate = own->peer_certificate;
  if (tls->keys.location.empty()) {
    return etcd_fault(
        config, kEtcdTls,
        "TLS needs a key and a certificate; set paddock.etcd.ssl.keyStore.location or ssl.keyStore.location");
  }
  // The common name of a certificate is an etcd user, so the system's CAs must not be able to issue one.
  if (tls->trusted.location.empty() && tls->peer_certificate != net::TlsOptions::PeerCertificate::ignored) {
    return etcd_fault(config, kEtcdTls,
                      "client certificates need a CA; set paddock.etcd.ssl.trustStore.location or "
                      "ssl.trustStore.location, or set paddock.etcd.ssl.clientAuth=none");
  }
  return tls;
}

// By default the port is as secure as the client port, so that it never opens a way around TLS.
Status set_etcd_tls(const config::Config& config, grpc::ServerOptions& port) {
  std::string mode = to_lower(etcd_text(config, kEtcdTls));
  if (mode.empty()) {
    const bool has_stores = config.property("paddock.etcd.ssl.keyStore.location") ||
                            config.property("paddock.etcd.ssl.trustStore.location");
    mode = has_stores || config.client_port < 0 ? "true" : "false";
  }
  if (mode == "false") return ok_status();
  if (mode != "true" && mode != "optional")
    return etcd_fault(config, kEtcdTls, fmt::format("'{}' is not true, false or optional", mode));
  auto tls = etcd_tls_options(config);
  if (!tls) return tls.fault();
  port.tls = std::move(*tls);
  port.accepts_plain = mode == "optional";
  return ok_status();
}

Result<std::string> etcd_client_url(const config::Config& config, const AdminSettings& admin,
                                    const grpc::ServerOptions& port) {
  std::string url = etcd_text(config, kEtcdUrl);
  if (url.empty()) {
    std::string host = port.address;
    const zab::Member* const self = own_member(config);
    if (is_wildcard_host(host) && self != nullptr && !self->quorum.empty()) host = self->quorum.front().host;
    if (is_wildcard_host(host)) host = admin.host_name.empty() ? "localhost" : admin.host_name;
    return (port.tls && !port.accepts_plain ? "https://" : "http://") + join_host_port(host, port.port);
  }
  if (url.ends_with('/')) url.pop_back();
  const bool has_scheme = url.starts_with("http://") || url.starts_with("https://");
  const auto address =
      has_scheme ? split_host_port(std::string_view(url).substr(url.find('/') + 2)) : std::nullopt;
  if (!address || !address->port || parse_port_number(*address->port).value_or(0) == 0 ||
      is_wildcard_host(address->host)) {
    return etcd_fault(
        config, kEtcdUrl,
        fmt::format("'{}' is not one URL that clients can reach, such as http://host:2379", url));
  }
  return url;
}

}  // namespace

int64_t default_extra_packet_bytes(const config::Config& config, int64_t max_buffer) {
  constexpr int64_t kBytesBeyondRequest = 64 << 10;  // the user's name, the path and the headers
  if (!config.property("paddock.etcd.maxRequestBytes")) return max_buffer;
  Numbers numbers(config);  // etcd_settings() reports a fault
  const auto request_bytes = static_cast<int64_t>(etcd_service_options(numbers).max_request_bytes);
  return std::max(max_buffer, request_bytes + kBytesBeyondRequest - max_buffer);
}

Result<EtcdSettings> etcd_settings(const config::Config& config, const AdminSettings& admin) {
  Numbers numbers(config);
  EtcdSettings settings{etcd_service_options(numbers), std::nullopt};
  grpc::ServerOptions port;
  port.port = static_cast<int32_t>(numbers.get(kEtcdPort, 0, 0, 65'535));
  port.max_connections = static_cast<size_t>(numbers.get(
      "paddock.etcd.maxConnections", static_cast<int64_t>(port.max_connections), 0, Numbers::kIntMax));
  port.limits.max_streams =
      static_cast<uint32_t>(numbers.get("paddock.etcd.maxStreams", port.limits.max_streams, 1, 1'000'000));
  port.handshake_timeout_ms =
      numbers.get("ssl.handshakeDetectionTimeoutMillis", port.handshake_timeout_ms, 1, Numbers::kIntMax);
  if (!numbers.status()) return numbers.status().fault();
  if (port.port == 0) return settings;

  // As in etcd, a request that is a little too large reaches the service and gets its clearer error.
  port.limits.max_message_bytes = settings.service.max_request_bytes + (512 << 10);
  port.address = config.client_port >= 0 ? config.client_port_address : config.secure_client_port_address;
  if (const std::string address = etcd_text(config, "paddock.etcd.address"); !address.empty()) {
    const bool is_bare_ipv6 = !address.starts_with('[') && address.find(':') != address.rfind(':');
    const auto parts = is_bare_ipv6 ? HostPortText{address, std::nullopt} : split_host_port(address);
    if (!parts || parts->port || address.find('/') != std::string::npos) {
      return etcd_fault(
          config, "paddock.etcd.address",
          fmt::format("'{}' is not a host name or an IP address without a scheme and a port", address));
    }
    port.address = parts->host;
  }
  if (auto available = check_etcd_port_is_free(config, admin, port); !available) return available.fault();
  if (auto secured = set_etcd_tls(config, port); !secured) return secured.fault();
  auto url = etcd_client_url(config, admin, port);
  if (!url) return url.fault();
  settings.service.enabled = true;
  settings.service.client_url = std::move(*url);
  settings.port = std::move(port);
  return settings;
}

}  // namespace paddock
