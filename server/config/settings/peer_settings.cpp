// What an operator wrote about the ports between servers.
#include <algorithm>
#include <cstdlib>

#include "protocol/base/text.h"
#include "protocol/config/urls.h"
#include "server/config/settings/numbers.h"
#include "server/config/settings/peer_login_settings.h"
#include "server/config/settings/settings.h"
#include "server/config/settings/tls_settings.h"
#include "server/net/descriptor_budget.h"
#include "server/zab/ready.h"

namespace paddock {
namespace {

constexpr int64_t kLeastExtra = 1024;

// ZooKeeper forgets the groups then.
Status check_oracle(const config::Config& config) {
  if (!config.property("oraclePath") || !config.membership.hierarchical) return ok_status();
  return make_fault("{}: oraclePath cannot be combined with groups or weights; remove one of them",
                    config.properties.at("oraclePath").source);
}

// Nothing: neither setting asks for TLS.
Result<std::optional<net::PeerSecurityOptions>> security_of(const config::Config& config) {
  using Found = std::optional<net::PeerSecurityOptions>;
  net::PeerSecurityOptions options;
  options.dials = config.flag("sslQuorum");
  options.accepts_plain = config.flag("portUnification");
  if (!options.dials && !options.accepts_plain) return Found();
  auto tls = tls_options(config, kQuorumTls);
  if (!tls) return tls.fault();
  const auto handshake_ms = config.number("ssl.quorum.handshakeDetectionTimeoutMillis");
  if (!handshake_ms) return handshake_ms.fault();
  options.tls = std::move(*tls);
  options.tls.is_for_peers = true;
  const std::string rules = to_lower(config.text("paddock.peerCertificateRules"));
  if (rules != "zookeeper" && rules != "etcd" && rules != "none")
    return make_fault("paddock.peerCertificateRules: '{}' is not zookeeper, etcd or none", rules);
  options.tls.ignores_key_usage = rules == "etcd";
  options.accepts_go_names = rules == "etcd";
  options.tls.trusts_anyone = rules == "none";
  if (options.tls.trusts_anyone &&
      (options.tls.strict || options.tls.peer_certificate != net::TlsOptions::PeerCertificate::ignored)) {
    return make_fault(
        "paddock.peerCertificateRules=none authenticates nobody, so it needs ssl.quorum.clientAuth=none and "
        "cannot be combined with paddock.hardening=strict");
  }
  options.checks_names = !options.tls.trusts_anyone && config.flag("ssl.quorum.hostnameVerification");
  options.checks_callers = options.checks_names && config.flag("ssl.quorum.clientHostnameVerification");
  // A server must have the data before a reconfiguration can add it. Without a trust store, the system's CAs
  // would admit anybody.
  options.admits_unlisted =
      (config.reconfig_enabled || config.has_member_changes()) && !options.tls.trusted.location.empty();
  options.handshake_timeout_ms = *handshake_ms;
  return Found(std::move(options));
}

Result<std::string> peer_listen_host(const config::Config& config) {
  const std::string host(trim(config.text("paddock.peerListenAddress")));
  if (host.empty()) return host;
  if (!config::is_host(host))
    return make_fault("paddock.peerListenAddress: '{}' is not one host name or IP address", host);
  if (config.flag("quorumListenOnAllIPs"))
    return make_fault("paddock.peerListenAddress cannot be combined with quorumListenOnAllIPs");
  return host;
}

// The kubelet sets this variable in every container.
bool runs_in_kubernetes() {
  const char* const host = std::getenv("KUBERNETES_SERVICE_HOST");
  return host != nullptr && *host != '\0';
}

}  // namespace

std::vector<net::PeerAddress> peer_addresses(const std::vector<zab::Address>& addresses) {
  std::vector<net::PeerAddress> list;
  list.reserve(addresses.size());
  for (const zab::Address& address : addresses) list.push_back({address.host, address.port});
  return list;
}

std::vector<net::PeerAddress> election_addresses(const zab::Member& member, bool shares_port) {
  std::vector<net::PeerAddress> list = peer_addresses(member.election);
  for (size_t i = 0; shares_port && i < std::min(list.size(), member.quorum.size()); ++i)
    list[i].shared_port = member.quorum[i].port;
  return list;
}

Result<PeerSettings> peer_settings_of(const config::Config& config, std::vector<std::string>& ignored) {
  if (auto able = check_oracle(config); !able) return able.fault();
  const zab::Member& self = config.self();
  Numbers numbers(config);
  const int64_t max_buffer = numbers.get("jute.maxbuffer");
  const int64_t extra =
      numbers.get("jute.maxbuffer.extrasize", default_extra_packet_bytes(config, max_buffer));
  const int64_t connect_ms = numbers.get("cnxTimeout");
  const int64_t hello_ms = numbers.get("quorumCnxnTimeoutMs");
  if (!numbers.status()) return numbers.status().fault();
  auto security = security_of(config);
  if (!security) return security.fault();
  auto logins = peer_logins_of(config, ignored);
  if (!logins) return logins.fault();
  const auto listen_host = peer_listen_host(config);
  if (!listen_host) return listen_host.fault();
  const auto listen_port = config.number("paddock.peerListenPort");
  if (!listen_port) return listen_port.fault();
  if (*listen_port != 0 && !config.flag("paddock.sharedPeerPort"))
    return make_fault("paddock.peerListenPort needs paddock.sharedPeerPort=true");

  PeerSettings settings;
  settings.security = std::move(*security);
  settings.logins = std::move(*logins);
  settings.oracle_path = config.text("oraclePath");
  // As in ZooKeeper, a value that makes no sense is the default.
  settings.bind_retries = Numbers(config).get("electionPortBindRetry");
  settings.election.self = self.id;
  settings.shares_port = config.flag("paddock.sharedPeerPort");
  settings.init_limit_ms = int64_t{config.tick_ms} * config.init_limit_ticks;
  settings.election.own = election_addresses(self, settings.shares_port);
  settings.election.listen_port = static_cast<int32_t>(*listen_port);
  settings.election.listen_on_all = config.flag("quorumListenOnAllIPs");
  settings.election.verifies_addresses = config.flag("paddock.verifyPeerAddresses");
  settings.election.follows_moved_peers = config.flag("paddock.followMovedPeers", runs_in_kubernetes());
  settings.election.connect_timeout_ms = connect_ms;
  settings.election.hello_timeout_ms =
      hello_ms > 0 ? hello_ms : int64_t{config.tick_ms} * config.sync_limit_ticks;
  settings.election.keep_alive = config.flag("tcpKeepAlive");
  settings.election.max_half_open = net::DescriptorBudget::of_process().unidentified_peers();
  settings.learners.max_half_open = settings.election.max_half_open;
  settings.learners.own = peer_addresses(self.quorum);
  settings.learners.listen_on_all = settings.election.listen_on_all;
  settings.learners.listen_host = settings.election.listen_host = *listen_host;
  settings.learners.connect_timeout_ms = connect_ms;
  settings.learners.low_water_bytes = zab::kMaxLowWaterBytes;
  settings.learners.keep_alive = settings.election.keep_alive;
  settings.learners.max_buffer =
      static_cast<int32_t>(std::min(max_buffer + std::max(extra, kLeastExtra), int64_t{INT32_MAX}));
  // A learner that is a few large transactions behind must not lose its link.
  settings.learners.max_output_bytes =
      std::max(settings.learners.max_output_bytes, 2 * static_cast<size_t>(settings.learners.max_buffer));
  return settings;
}

}  // namespace paddock
