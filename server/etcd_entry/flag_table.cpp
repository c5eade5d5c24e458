#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "server/etcd_entry/flags.h"

namespace paddock::etcd_entry {
namespace {

constexpr auto kText = FlagSpec::Type::text;
constexpr auto kBoolean = FlagSpec::Type::boolean;
constexpr auto kInteger = FlagSpec::Type::integer;
constexpr auto kNatural = FlagSpec::Type::natural;
constexpr auto kDuration = FlagSpec::Type::duration;
constexpr auto kObsolete = FlagSpec::Type::obsolete;
constexpr auto kTranslated = FlagSpec::Handling::translated;
constexpr auto kRefused = FlagSpec::Handling::refused;
constexpr auto kRefusedWithPeers = FlagSpec::Handling::refused_with_peers;

constexpr std::string_view kNoDiscovery = "list the members in --initial-cluster";
constexpr std::string_view kNoAllowList = "use a CA that issues only the allowed certificates";
constexpr std::string_view kNoCrlFile =
    "Paddock fetches the list that a certificate names, with ssl.crl or ssl.quorum.crl";

constexpr FlagSpec once_experimental(FlagSpec flag) {
  flag.was_experimental = true;
  return flag;
}

constexpr auto kFlagSpecs = std::to_array<FlagSpec>({
    {"name", kText, kTranslated, "name of this member (default: default)"},
    {"data-dir", kText, kTranslated, "data directory (default: NAME.etcd)"},
    {"wal-dir", kText, kTranslated, "directory of the transaction log"},
    {"config-file", kText, kTranslated, "YAML or JSON file that replaces all flags and ETCD_* variables"},
    {"listen-client-urls", kText, kTranslated,
     "URLs to listen on for clients (default: http://localhost:2379)"},
    {"listen-client-http-urls", kText, kTranslated, "further URLs to listen on for clients"},
    {"advertise-client-urls", kText, kTranslated, "URLs of this member for clients"},
    {"listen-metrics-urls", kText, kTranslated, "URLs that serve only metrics and health checks"},
    {"listen-peer-urls", kText, kTranslated, "URL to listen on for peers (default: http://localhost:2380)"},
    {"initial-advertise-peer-urls", kText, kTranslated, "URLs of this member for peers"},
    {"initial-cluster", kText, kTranslated, "NAME=PEER_URL of all members, separated by commas"},
    {"initial-cluster-state", kText, kTranslated, "new or existing (default: new)"},
    once_experimental({"compact-hash-check-time", kDuration, kTranslated,
                       "time between scrubs with CompactHashCheck, at least 1h"}),
    once_experimental({"corrupt-check-time", kDuration, kTranslated, "time between scrubs (default: 24h)"}),
    {"experimental-compact-hash-check-enabled", kBoolean, kTranslated, "the same as CompactHashCheck=true"},
    {"experimental-initial-corrupt-check", kBoolean, kTranslated, "scrub after each start"},
    {"feature-gates", kText, kTranslated, "InitialCorruptCheck and CompactHashCheck; others are ignored"},
    {"election-timeout", kNatural, kTranslated,
     "milliseconds; values above 1000 delay the replacement of a silent leader"},
    {"force-new-cluster", kBoolean, kTranslated,
     "remove all other members, once, and continue with this one's data"},
    once_experimental(
        {"max-learners", kInteger, kTranslated, "limit on the learners in the cluster (default 1)"}),
    {"strict-reconfig-check", kBoolean, kTranslated,
     "refuse to add a member while others are missing (default true)"},
    {"cert-file", kText, kTranslated, "certificate for https client URLs"},
    {"key-file", kText, kTranslated, "its private key"},
    {"trusted-ca-file", kText, kTranslated, "CAs from which clients need a certificate"},
    {"client-cert-auth", kBoolean, kTranslated, "the Common Name of a client's certificate is its user"},
    {"auto-tls", kBoolean, kTranslated, "generate a self-signed certificate for https client URLs"},
    {"peer-cert-file", kText, kTranslated, "certificate for https peer URLs"},
    {"peer-key-file", kText, kTranslated, "its private key"},
    {"peer-trusted-ca-file", kText, kTranslated, "CAs from which peers need a certificate"},
    {"peer-client-cert-auth", kBoolean, kTranslated, "peers need a certificate"},
    {"peer-client-cert-file", kText, kTranslated, "accepted only if it is the same as --peer-cert-file"},
    {"peer-client-key-file", kText, kTranslated, "accepted only if it is the same as --peer-key-file"},
    {"peer-auto-tls", kBoolean, kTranslated, "generate one for https peer URLs, and trust every peer"},
    {"self-signed-cert-validity", kNatural, kTranslated, "years for which these are valid (default: 1)"},
    once_experimental({"peer-skip-client-san-verification", kBoolean, kTranslated,
                       "do not check the host names of peers that connect"}),
    {"cipher-suites", kText, kTranslated, "cipher suites for TLS 1.2, separated by commas"},
    {"tls-min-version", kText, kTranslated, "TLS1.2 or TLS1.3"},
    {"tls-max-version", kText, kTranslated, "TLS1.2 or TLS1.3"},
    {"auth-token", kText, kTranslated, "simple or jwt; both issue Paddock's own tokens"},
    {"auth-token-ttl", kNatural, kTranslated, "lifetime of an unused token, in seconds"},
    {"bcrypt-cost", kNatural, kTranslated, "cost of new password hashes"},
    {"quota-backend-bytes", kInteger, kTranslated,
     "size of the keyspace at which NOSPACE is raised; negative: no quota"},
    {"auto-compaction-mode", kText, kTranslated, "periodic or revision (default: periodic)"},
    {"auto-compaction-retention", kText, kTranslated,
     "hours, a duration such as 30m, or a number of revisions"},
    {"max-request-bytes", kNatural, kTranslated, "maximum size of a request"},
    {"max-txn-ops", kNatural, kTranslated, "maximum number of operations in a transaction"},
    {"max-concurrent-streams", kNatural, kTranslated, "maximum number of open calls on a connection"},
    once_experimental(
        {"watch-progress-notify-interval", kDuration, kTranslated, "interval of progress notifications"}),
    {"enable-grpc-gateway", kBoolean, kTranslated, "serve the JSON gateway (default: true)"},
    {"unsafe-no-fsync", kBoolean, kTranslated, "do not sync writes; a power failure loses data"},
    {"log-level", kText, kTranslated, "debug, info, warn, error, panic or fatal (default: info)"},
    {"log-outputs", kText, kTranslated, "stderr, stdout or a file"},
    {"debug", kBoolean, kTranslated, "the same as --log-level=debug"},
    {"version", kBoolean, kTranslated, "print the version"},

    {"client-cert-allowed-hostname", kText, kRefused, kNoAllowList},
    {"client-crl-file", kText, kRefused, kNoCrlFile},
    {"discovery", kText, kRefused, kNoDiscovery},
    {"discovery-endpoints", kText, kRefused, kNoDiscovery},
    {"discovery-srv", kText, kRefused, kNoDiscovery},
    {"discovery-token", kText, kRefused, kNoDiscovery},
    {"host-whitelist", kText, kRefused, "the Host header is not checked; use TLS with client certificates",
     "*"},
    {"peer-cert-allowed-cn", kText, kRefusedWithPeers, kNoAllowList},
    {"peer-cert-allowed-hostname", kText, kRefusedWithPeers, kNoAllowList},
    {"peer-crl-file", kText, kRefusedWithPeers, kNoCrlFile},
    {"proxy", kText, kRefused, "Paddock is not a proxy", "off"},

    {"backend-batch-interval", kDuration},
    {"backend-batch-limit", kInteger},
    once_experimental({"backend-bbolt-freelist-type", kText}),
    once_experimental({"bootstrap-defrag-threshold-megabytes", kNatural}),
    {"client-cert-file", kText},
    {"client-key-file", kText},
    once_experimental({"compaction-batch-limit", kInteger}),
    once_experimental({"compaction-sleep-interval", kDuration}),
    {"cors", kText},
    {"discovery-cacert", kText},
    {"discovery-cert", kText},
    {"discovery-dial-timeout", kDuration},
    {"discovery-fallback", kText},
    {"discovery-insecure-skip-tls-verify", kBoolean},
    {"discovery-insecure-transport", kBoolean},
    {"discovery-keepalive-time", kDuration},
    {"discovery-keepalive-timeout", kDuration},
    {"discovery-key", kText},
    {"discovery-password", kText},
    {"discovery-proxy", kText},
    {"discovery-request-timeout", kDuration},
    {"discovery-srv-name", kText},
    {"discovery-user", kText},
    once_experimental({"distributed-tracing-address", kText}),
    once_experimental({"distributed-tracing-instance-id", kText}),
    once_experimental({"distributed-tracing-sampling-rate", kInteger}),
    once_experimental({"distributed-tracing-service-name", kText}),
    once_experimental({"downgrade-check-time", kDuration}),
    once_experimental({"enable-distributed-tracing", kBoolean}),
    {"enable-log-rotation", kBoolean},
    {"enable-pprof", kBoolean},
    {"enable-v2", kBoolean},
    {"experimental-enable-lease-checkpoint", kBoolean},
    {"experimental-enable-lease-checkpoint-persist", kBoolean},
    {"experimental-enable-v2v3", kText},
    {"experimental-set-member-localaddr", kBoolean},
    {"experimental-stop-grpc-service-on-defrag", kBoolean},
    {"experimental-txn-mode-write-with-shared-buffer", kBoolean},
    {"experimental-wait-cluster-ready-timeout", kDuration},
    {"grpc-keepalive-interval", kDuration},
    {"grpc-keepalive-min-time", kDuration},
    {"grpc-keepalive-timeout", kDuration},
    {"heartbeat-interval", kNatural},
    {"initial-cluster-token", kText},
    {"initial-election-tick-advance", kBoolean},
    {"log-format", kText},
    {"log-output", kText},
    {"log-package-levels", kText},
    {"log-rotation-config-json", kText},
    {"logger", kText},
    {"max-snapshots", kNatural},
    {"max-wals", kNatural},
    once_experimental({"memory-mlock", kBoolean}),
    {"metrics", kText},
    {"next-cluster-version-compatible", kBoolean},
    {"pre-vote", kBoolean},
    {"proxy-dial-timeout", kNatural},
    {"proxy-failure-wait", kNatural},
    {"proxy-read-timeout", kNatural},
    {"proxy-refresh-interval", kNatural},
    {"proxy-write-timeout", kNatural},
    {"raft-read-timeout", kDuration},
    {"raft-write-timeout", kDuration},
    once_experimental({"snapshot-catchup-entries", kNatural}),
    {"snapshot-count", kNatural},
    {"socket-reuse-address", kBoolean},
    {"socket-reuse-port", kBoolean},
    {"v2-deprecation", kText},
    once_experimental({"warning-apply-duration", kDuration}),
    once_experimental({"warning-unary-request-duration", kDuration}),

    // etcd itself accepts and ignores these.
    {"cluster-active-size", kObsolete},
    {"cluster-remove-delay", kObsolete},
    {"cluster-sync-interval", kObsolete},
    {"config", kObsolete},
    {"force", kObsolete},
    {"max-result-buffer", kObsolete},
    {"max-retry-attempts", kObsolete},
    {"peer-election-timeout", kObsolete},
    {"peer-heartbeat-interval", kObsolete},
    {"retry-interval", kObsolete},
    {"snapshot", kObsolete},
    {"v", kObsolete},
    {"vv", kObsolete},
});

constexpr std::string_view kUsage = R"(etcd: start a Paddock server with etcd's flags.

usage: etcd [FLAG...]
       etcd --config-file FILE
       etcd --version

The variable ETCD_DATA_DIR sets --data-dir, and so on. A flag and its variable must not both be set.
)";

constexpr std::string_view kOwnVariables = R"(
etcd's other flags tune parts that Paddock does not have. They are accepted and logged.

Paddock's own variables:
  PADDOCK_CLIENT_ADDRESS        [HOST:]PORT of ZooKeeper's client port, for the paddock command (default: closed)
  PADDOCK_ADMIN_ADDRESS         [HOST:]PORT of the admin port, for backups and the web console (default: closed)
  PADDOCK_DEFAULT_DATA_DIR      data directory if no flag, variable or file names one (default: NAME.etcd)
  PADDOCK_ELECTION_PORT_OFFSET  distance of the election port from the port of the peer URL (default: 111)
  PADDOCK_SERVER_IDS            NAME=ID of all members, separated by commas (default: in the order of the names)
  PADDOCK_SETTINGS              further zoo.cfg settings, as KEY=VALUE separated by spaces
)";

}  // namespace

std::span<const FlagSpec> flag_specs() {
  return kFlagSpecs;
}

const FlagSpec* find_flag(std::string_view name) {
  constexpr std::string_view kPrefix = "experimental-";
  const auto* const found = std::ranges::find_if(kFlagSpecs, [&](const FlagSpec& flag) {
    return flag.name == name ||
           (flag.was_experimental && name.starts_with(kPrefix) && name.substr(kPrefix.size()) == flag.name);
  });
  return found == kFlagSpecs.end() ? nullptr : found;
}

std::string help_text() {
  std::string translated;
  std::string refused;
  for (const FlagSpec& flag : kFlagSpecs) {
    if (flag.handling == FlagSpec::Handling::ignored) continue;
    (flag.handling == kTranslated ? translated : refused) +=
        fmt::format("  --{:<34} {}\n", flag.name, flag.description);
  }
  return fmt::format("{}\nFlags:\n{}\nFlags that stop the start:\n{}{}", kUsage, translated, refused,
                     kOwnVariables);
}

}  // namespace paddock::etcd_entry
