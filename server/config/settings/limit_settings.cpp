#include "server/config/settings/limit_settings.h"

#include "server/system/memory_gauge.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

// What paddock.hardening says: whether the limits that ZooKeeper does not have are on.
Result<bool> is_strict(const config::Config& config) {
  const auto found = config.properties.find("paddock.hardening");
  if (found == config.properties.end() || found->second.value == "none") return false;
  const auto& [value, source] = found->second;
  if (value != "strict")
    return make_fault("{}: paddock.hardening: '{}' is neither strict nor none", source, value);
  if (config.property("skipACL") == "yes") {
    return make_fault(
        "{}: skipACL=yes disables access control, which paddock.hardening=strict does not allow",
        config.properties.at("skipACL").source);
  }
  return true;
}

// A limit that only a strict server has by itself; 0: none.
class Limits {
 public:
  Limits(Numbers& numbers, bool strict) : numbers_(numbers), strict_(strict) {}
  int64_t get(const char* name, int64_t when_strict) const {
    return numbers_.get(name, strict_ ? when_strict : 0, 0, Numbers::kIntMax);
  }
  // -1 and no value select the default.
  std::optional<int64_t> get_optional(const char* name) const {
    const int64_t value = numbers_.get(name, -1, -1, Numbers::kIntMax);
    return value < 0 ? std::nullopt : std::optional(value);
  }

 private:
  Numbers& numbers_;
  const bool strict_;
};

znode::NodeLimits node_limits(const Limits& limits) {
  znode::NodeLimits found;
  found.path_bytes = limits.get("paddock.maxPathBytes", 64 << 10);
  found.path_depth = limits.get("paddock.maxPathDepth", 1024);
  found.acl_entries = limits.get("paddock.maxAclEntries", 64);
  found.multi_operations = limits.get("paddock.maxMultiOperations", 10000);
  found.ephemerals = limits.get("paddock.maxEphemeralsPerSession", 10000);
  found.ephemeral_path_bytes = limits.get("paddock.maxEphemeralPathBytesPerSession", 512 << 10);
  return found;
}

zookeeper::ClientLimits client_limits(const Limits& limits) {
  zookeeper::ClientLimits found;
  found.requests = limits.get("paddock.maxRequestsPerConnection", 100);
  found.request_bytes = limits.get("paddock.maxRequestBytesPerConnection", 4 << 20);
  found.watches = limits.get("paddock.maxWatchesPerConnection", 100'000);
  found.all_watches = limits.get("paddock.maxWatches", 2'000'000);
  found.identities = limits.get("paddock.maxIdentitiesPerConnection", 16);
  found.auth_failures = limits.get("paddock.maxAuthFailuresPerMinute", 5);
  found.sessions = limits.get("paddock.maxSessions", 50'000);
  if (const auto mib = limits.get_optional("paddock.diskReserveMiB")) found.disk_reserve_bytes = *mib << 20;
  return found;
}

// ZooKeeper's own limits: a strict server has others where the operator says nothing.
void harden(const config::Config& config, Settings& settings) {
  const auto is_open = [&](const char* key) { return !config.property(key); };
  net::ClientServerOptions& clients = settings.clients;
  if (is_open("maxCnxns")) clients.max_total = 10000;
  if (is_open("nio.sessionlessCnxnTimeout")) clients.sessionless_timeout_ms = 5000;
  if (is_open("netty.server.outstandingHandshake.limit")) clients.max_handshakes = 64;
  if (is_open("leader.maxConcurrentSnapSyncs")) settings.replica.engine.snapshot_syncs = 2;
  if (is_open("largeRequestThreshold")) settings.zookeeper.large_requests.threshold = 64 << 10;
  if (is_open("multiRead.maxResponseBytes")) settings.zookeeper.answers.multi_read_bytes = 0;
}

}  // namespace

Status set_limits(const config::Config& config, Numbers& numbers, Settings& settings) {
  const auto strict = is_strict(config);
  if (!strict) return strict.fault();
  const Limits limits(numbers, *strict);
  settings.znode.limits = node_limits(limits);
  settings.zookeeper.limits = client_limits(limits);
  if (const auto mib = limits.get_optional("paddock.maxMemoryMiB"))
    settings.configured_memory_bytes = *mib << 20;
  settings.zookeeper.limits.memory_bytes =
      enforced_memory_limit(settings.configured_memory_bytes, control_group_memory_limit());
  settings.clients.max_connects_per_second =
      static_cast<int32_t>(limits.get("paddock.maxConnectsPerSecond", 100));
  settings.clients.max_event_bytes = static_cast<size_t>(limits.get("paddock.maxEventBytes", 8 << 20));
  settings.confined = config.flag("paddock.seccomp", *strict);
  if (*strict) harden(config, settings);
  return ok_status();
}

}  // namespace paddock
