#include "server/config/settings/discovery_settings.h"

#include <algorithm>

#include "protocol/base/host_port.h"
#include "protocol/base/paths.h"
#include "protocol/base/text.h"
#include "protocol/config/urls.h"
#include "server/config/settings/numbers.h"
#include "server/system/build_features.h"
#include "znode/reserved.h"

namespace paddock {
namespace {

// With the longest label and this domain, the target of an SRV record still fits into a DNS name.
constexpr size_t kMaxDomainBytes = 128;
// A healthy server confirms its data twice a second.
constexpr int64_t kLeastMaxStaleMs = 1000;

bool is_dns_label(std::string_view label) {
  return !label.empty() && label.size() <= 63 &&
         label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

// A key without a value has its default.
std::string discovery_text(const config::Config& config, config::KeyName key) {
  const std::string value(trim(config.text(key)));
  return value.empty() ? config.default_of(key) : value;
}

Status check_discovery_names(const discovery::DiscoveryOptions& options) {
  const std::string& base = options.base_path;
  if (!is_valid_path(base) || base == "/" || is_at_or_below(base, "/zookeeper") ||
      znode::is_reserved_path(base))
    return make_fault(
        "paddock.discovery.basePath: '{}' must be the path of an ordinary znode, such as /services", base);
  const std::string& name = options.datacenter;
  if (!is_dns_label(name) || name == "service" || name == "addr" || name == "node")
    return make_fault(
        "paddock.discovery.datacenter: '{}' must be one DNS label other than service, addr and node", name);
  if (options.domain.size() > kMaxDomainBytes ||
      !std::ranges::all_of(split(options.domain, '.'), is_dns_label)) {
    return make_fault("paddock.discovery.domain: '{}' must be a DNS name of at most {} bytes", options.domain,
                      kMaxDomainBytes);
  }
  return ok_status();
}

Status check_discovery_ports(const config::Config& config, const discovery::DiscoveryOptions& options) {
  if (options.http_port != 0 && options.http_port == options.dns_port)
    return make_fault("paddock.discovery.httpPort and paddock.discovery.dnsPort are both {}",
                      options.http_port);
  for (const int32_t port : {options.http_port, options.dns_port}) {
    if (port != 0 && (port == config.client_port || port == config.secure_client_port))
      return make_fault("paddock.discovery.{}Port: {} is a client port",
                        port == options.http_port ? "http" : "dns", port);
  }
  if (options.dns_port != 0 && !is_built_with_dns()) {
    return make_fault(
        "paddock.discovery.dnsPort: this paddockd was built without ldns and has no DNS port. Remove the "
        "key, or install ldns and build again (docs/installing.md)");
  }
  return ok_status();
}

}  // namespace

Result<discovery::DiscoveryOptions> discovery_settings(const config::Config& config) {
  Numbers numbers(config);
  discovery::DiscoveryOptions options;
  const auto port = [&](config::NumberKey key) {
    return static_cast<uint16_t>(std::max<int64_t>(numbers.get(key), 0));
  };
  options.http_port = port("paddock.discovery.httpPort");
  options.dns_port = port("paddock.discovery.dnsPort");
  options.max_waiting_queries = numbers.get_size("paddock.discovery.maxWaitingQueries");
  options.max_stale_ms = numbers.get("paddock.discovery.maxStaleMs");
  if (!numbers.status()) return numbers.status().fault();
  if (options.max_stale_ms != 0 && options.max_stale_ms < kLeastMaxStaleMs) {
    return make_fault("paddock.discovery.maxStaleMs: {} must be at least {} milliseconds, or 0 for no limit",
                      options.max_stale_ms, kLeastMaxStaleMs);
  }

  // By default, the ports are not reachable from a network that the client port is closed to.
  options.address = discovery_text(config, "paddock.discovery.address");
  if (options.address.empty())
    options.address =
        config.client_port >= 0 ? config.client_port_address : config.secure_client_port_address;
  if (options.address.starts_with('[') && options.address.ends_with(']'))
    options.address = options.address.substr(1, options.address.size() - 2);
  if (is_wildcard_host(options.address)) options.address.clear();
  if (options.is_enabled() && !options.address.empty() && !config::is_host(options.address)) {
    return make_fault("paddock.discovery.address: '{}' is not one host name or IP address without a port",
                      options.address);
  }
  options.base_path = discovery_text(config, "paddock.discovery.basePath");
  if (options.base_path.size() > 1 && options.base_path.ends_with('/')) options.base_path.pop_back();
  options.datacenter = to_lower(discovery_text(config, "paddock.discovery.datacenter"));
  options.domain = to_lower(discovery_text(config, "paddock.discovery.domain"));
  if (options.domain.ends_with('.')) options.domain.pop_back();
  for (const Status& status : {check_discovery_names(options), check_discovery_ports(config, options)}) {
    if (!status) return status.fault();
  }
  return options;
}

}  // namespace paddock
