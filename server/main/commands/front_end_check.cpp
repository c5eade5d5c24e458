#include "server/main/commands/front_end_check.h"

#include <fmt/ranges.h>

#include "protocol/config/urls.h"

namespace paddock {
namespace {

std::string listen_urls_of(const etcd::port::ServerOptions& port, bool is_status_only) {
  using Transport = etcd::port::ListenerOptions::Transport;
  std::vector<std::string> urls;
  for (const etcd::port::ListenerOptions& listener : port.listeners) {
    if (listener.is_status_only != is_status_only) continue;
    const std::string host = listener.address.empty() ? "0.0.0.0" : listener.address;
    if (listener.transport != Transport::tls) urls.push_back(config::Url{false, host, listener.port}.text());
    if (listener.transport != Transport::plain) urls.push_back(config::Url{true, host, listener.port}.text());
  }
  return fmt::format("{}", fmt::join(urls, ","));
}

const char* client_auth_of(const net::TlsOptions& tls) {
  using PeerCertificate = net::TlsOptions::PeerCertificate;
  if (tls.peer_certificate == PeerCertificate::demanded) return "need";
  return tls.peer_certificate == PeerCertificate::taken ? "want" : "none";
}

std::string etcd_setting_lines(const EtcdSettings& settings, const etcd::port::ServerOptions& port) {
  const etcd::ServiceOptions& service = settings.service;
  std::string text;
  const auto add = [&](const char* key, const auto& value) {
    const std::string shown = fmt::format("{}", value);
    if (!shown.empty()) text += fmt::format("paddock.etcd.{}={}\n", key, shown);
  };
  if (const etcd::port::ListenerOptions& first = port.listeners.front(); first.setting == "paddock.etcd.port")
    add("port", first.port);
  add("listenUrls", listen_urls_of(port, false));
  add("metricsUrls", listen_urls_of(port, true));
  std::string advertised = service.client_url;
  for (const std::string& url : service.further_client_urls) advertised += "," + url;
  add("advertiseClientUrl", advertised);
  add("name", service.name);
  if (port.tls) {
    add("ssl.keyStore.location", port.tls->keys.location);
    add("ssl.keyStore.keyLocation", port.tls->keys.key_location);
    add("ssl.trustStore.location", port.tls->trusted.location);
    add("ssl.clientAuth", client_auth_of(*port.tls));
    add("certificateUsers", port.has_certificate_users);
  }
  add("memberChanges", service.member_changes);
  if (service.member_changes) {
    add("maxLearners", service.max_learners);
    add("strictReconfigCheck", service.strict_reconfig_check);
  }
  add("gateway", port.has_gateway);
  add("quotaBytes", service.quota_bytes);
  add("autoCompactionSeconds", service.auto_compaction_ms / 1000);
  add("autoCompactionRevisions", service.auto_compaction_revisions);
  add("maxRequestBytes", service.max_request_bytes);
  add("maxTxnOps", service.max_txn_ops);
  add("maxConnections", port.max_connections);
  add("maxStreams", port.limits.max_streams);
  add("requestTimeoutMs", service.request_timeout_ms);
  add("progressIntervalMs", service.progress_interval_ms);
  add("tokenTtlSeconds", service.token_ttl_ms / 1000);
  add("bcryptCost", service.bcrypt_cost);
  add("localBackups", settings.allows_local_backups);
  return text;
}

std::string discovery_setting_lines(const discovery::DiscoveryOptions& options) {
  std::string text;
  const auto add = [&](const char* key, const auto& value) {
    text += fmt::format("paddock.discovery.{}={}\n", key, value);
  };
  if (options.http_port != 0) add("httpPort", options.http_port);
  if (options.dns_port != 0) add("dnsPort", options.dns_port);
  add("address", options.address.empty() ? "0.0.0.0" : options.address);
  add("basePath", options.base_path);
  add("datacenter", options.datacenter);
  add("domain", options.domain);
  add("maxStaleMs", options.max_stale_ms);
  add("maxWaitingQueries", options.max_waiting_queries);
  return text;
}

}  // namespace

std::string front_end_settings(const Settings& settings) {
  std::string text;
  if (settings.etcd.port) text += etcd_setting_lines(settings.etcd, *settings.etcd.port);
  if (settings.discovery.is_enabled()) text += discovery_setting_lines(settings.discovery);
  return text;
}

}  // namespace paddock
