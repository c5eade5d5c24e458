#include "server/config/settings/limit_settings.h"

#include "server/system/memory_gauge.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

Status check_hardening(const config::Config& config) {
  const std::string hardening = config.text("paddock.hardening");
  if (hardening == "none") return ok_status();
  if (hardening != "strict")
    return config.fault("paddock.hardening", fmt::format("'{}' is neither strict nor none", hardening));
  if (config.text("skipACL") == "yes") {
    return make_fault(
        "{}: skipACL=yes disables access control, which paddock.hardening=strict does not allow",
        config.properties.at("skipACL").source);
  }
  return ok_status();
}

znode::NodeLimits node_limits(Numbers& numbers) {
  znode::NodeLimits found;
  found.path_bytes = numbers.get("paddock.maxPathBytes");
  found.path_depth = numbers.get("paddock.maxPathDepth");
  found.acl_entries = numbers.get("paddock.maxAclEntries");
  found.multi_operations = numbers.get("paddock.maxMultiOperations");
  found.ephemerals = numbers.get("paddock.maxEphemeralsPerSession");
  found.ephemeral_path_bytes = numbers.get("paddock.maxEphemeralPathBytesPerSession");
  return found;
}

zookeeper::ClientLimits client_limits(Numbers& numbers) {
  zookeeper::ClientLimits found;
  found.requests = numbers.get("paddock.maxRequestsPerConnection");
  found.request_bytes = numbers.get("paddock.maxRequestBytesPerConnection");
  found.watches = numbers.get("paddock.maxWatchesPerConnection");
  found.all_watches = numbers.get("paddock.maxWatches");
  found.identities = numbers.get("paddock.maxIdentitiesPerConnection");
  found.auth_failures = numbers.get("paddock.maxAuthFailuresPerMinute");
  found.sessions = numbers.get("paddock.maxSessions");
  if (const int64_t mib = numbers.get("paddock.diskReserveMiB"); mib >= 0)
    found.disk_reserve_bytes = mib << 20;
  return found;
}

}  // namespace

Status set_limits(const config::Config& config, Numbers& numbers, Settings& settings) {
  if (auto known = check_hardening(config); !known) return known;
  settings.znode.limits = node_limits(numbers);
  settings.zookeeper.limits = client_limits(numbers);
  if (const int64_t mib = numbers.get("paddock.maxMemoryMiB"); mib >= 0)
    settings.configured_memory_bytes = mib << 20;
  settings.zookeeper.limits.memory_bytes =
      enforced_memory_limit(settings.configured_memory_bytes, control_group_memory_limit());
  settings.clients.max_connects_per_second = numbers.get_int("paddock.maxConnectsPerSecond");
  settings.clients.max_event_bytes = numbers.get_size("paddock.maxEventBytes");
  settings.confined = config.flag("paddock.seccomp");
  if (config.text("paddock.hardening") == "strict" && !config.property("multiRead.maxResponseBytes"))
    settings.zookeeper.answers.multi_read_bytes = 0;
  return ok_status();
}

}  // namespace paddock
