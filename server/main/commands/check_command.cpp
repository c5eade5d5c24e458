#include "server/main/commands/check_command.h"

#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "server/admin/service/audit_log.h"
#include "server/config/apache_reading.h"
#include "server/config/deployment_advice.h"
#include "server/config/settings/settings.h"
#include "server/main/commands/front_end_check.h"
#include "server/main/commands/port_check.h"
#include "server/main/commands/start_preview.h"
#include "server/startup/start_checks.h"
#include "server/startup/stored_members.h"
#include "server/system/build_features.h"
#include "server/system/memory_gauge.h"
#include "server/system/process.h"
#include "server/system/room_left.h"

namespace paddock {
namespace {

// The numbers are those of statfs(2).
config::FileSystem::Kind kind_of(uint32_t type) {
  using Kind = config::FileSystem::Kind;
  switch (type) {
    case 0x01021994:  // tmpfs
    case 0x858458f6:  // ramfs
      return Kind::memory;
    case 0x794c7630:  // overlayfs
      return Kind::container;
    case 0x00006969:  // NFS
    case 0x0000517b:  // SMB
    case 0xff534d42:  // CIFS
    case 0xfe534d42:  // SMB2
    case 0x00c36400:  // Ceph
      return Kind::network;
    default:
      return Kind::lasting;
  }
}

// A first start creates the directory on the file system of its nearest ancestor.
config::FileSystem file_system_under(std::filesystem::path directory) {
  std::error_code unknown;
  directory = std::filesystem::absolute(directory, unknown);
  while (directory.has_relative_path() && !std::filesystem::exists(directory, unknown))
    directory = directory.parent_path();
  struct stat about {};
  struct statfs volume {};
  if (stat(directory.c_str(), &about) != 0 || statfs(directory.c_str(), &volume) != 0) return {};
  return {about.st_dev, kind_of(static_cast<uint32_t>(volume.f_type))};
}

config::Machine this_machine(const config::Config& config) {
  return {file_system_under(config.data_dir), file_system_under(config.data_log_dir), max_file_descriptors()};
}

void add_address(std::string& text, const char* key, const char* address_key, const std::string& host,
                 int32_t port) {
  if (port >= 0)
    text += fmt::format("{}={}\n{}={}\n", key, port, address_key, host.empty() ? "0.0.0.0" : host);
}

int64_t memory_limit(const Settings& settings) {
  return enforced_memory_limit(settings.configured_memory_bytes, control_group_memory_limit(),
                               machine_memory());
}

// The server may run in another control group than this command, as a service does.
std::string memory_advice(const Settings& settings) {
  const int64_t group = control_group_memory_limit();
  const int64_t available = std::min(group, machine_memory());
  const int64_t configured = settings.configured_memory_bytes;
  if (available == INT64_MAX || (configured > 0 && configured <= available)) return {};
  const std::string bound =
      fmt::format("this {} of {} MiB", available == group ? "control group's limit" : "machine's memory",
                  available >> 20);
  if (memory_limit(settings) == available) {
    return fmt::format("paddock.maxMemoryMiB: {}, so {} applies\n",
                       configured == INT64_MAX ? "not set" : "too high", bound);
  }
  return fmt::format(
      "advice: paddock.maxMemoryMiB: with {}, the kernel kills the server at {}: remove the setting to "
      "refuse writes before that\n",
      configured >> 20, bound);
}

std::string effective_settings(const config::Config& config, const Settings& settings) {
  const AdminSettings& admin = settings.admin;
  std::string text = fmt::format("dataDir={}\ndataLogDir={}\n", config.data_dir, config.data_log_dir);
  add_address(text, "clientPort", "clientPortAddress", config.client_port_address, config.client_port);
  add_address(text, "secureClientPort", "secureClientPortAddress", config.secure_client_port_address,
              config.secure_client_port);
  text += fmt::format("tickTime={}\nmaxClientCnxns={}\n", config.tick_ms, config.max_client_connections);
  if (const int64_t limit = memory_limit(settings); limit > 0)
    text += fmt::format("paddock.maxMemoryMiB={}\n", limit >> 20);
  if (admin.commands)
    add_address(text, "admin.serverPort", "admin.serverAddress", admin.commands->address,
                admin.commands->port);
  if (admin.metrics)
    add_address(text, "metricsProvider.httpPort", "metricsProvider.httpHost", admin.metrics->address,
                admin.metrics->port);
  if (admin.secure_metrics)
    add_address(text, "metricsProvider.httpsPort", "metricsProvider.httpHost", admin.secure_metrics->address,
                admin.secure_metrics->port);
  text += front_end_settings(settings);
  if (config.is_standalone()) return text + "valid; standalone\n";
  if (config.property("paddock.leaderPriority")) {
    const zab::PriorityOptions& own = settings.replica.engine.priority;
    text += fmt::format("paddock.leaderPriority={}\npaddock.leaderPriorityDelayMs={}\n", own.priority,
                        own.delay_ms);
  }
  text += fmt::format("initLimit={}\nsyncLimit={}\n{}\n", config.init_limit_ticks, config.sync_limit_ticks,
                      config.membership.to_text());
  return text + fmt::format("server {} of {}\n", config.server_id, config.membership.members.size());
}

// The start opens these files before anything else.
Status check_log_files(const logging::Options& log, const std::optional<AuditOptions>& audit) {
  if (const Status writable =
          log.file.empty() ? ok_status() : expect_writable(log.file, /*creates_parents=*/false);
      !writable)
    return make_fault("paddock.log.file: {}", writable.fault().message);
  const Status writable = audit ? expect_writable(audit->file, /*creates_parents=*/true) : ok_status();
  return writable ? writable : make_fault("paddock.audit.file: {}", writable.fault().message);
}

}  // namespace

CheckOutcome check_configuration(const config::CommandLine& command_line) {
  CheckOutcome outcome;
  outcome.text = omitted_features();
  const auto refused = [&](const Fault& fault) {
    outcome.text +=
        fmt::format("{}\n{}\n", fault.message,
                    fault.error_number == EACCES ? "not checked: no server would start as this user"
                                                 : "invalid configuration: no server would start with it");
    return outcome;
  };
  const auto config = config::load_config(command_line);
  if (!config) return refused(config.fault());
  for (const std::string& remark : config->remarks) outcome.text += remark + "\n";
  for (const std::string& key : config->unknown_keys) outcome.text += key + ": unknown, and without effect\n";
  for (const std::string& difference : config::differences_from_apache(*config))
    outcome.text += difference + "\n";
  const auto log = log_options(*config);
  if (!log) return refused(log.fault());
  const auto audit = audit_options(*config);
  if (!audit) return refused(audit.fault());
  const auto settings = settings_of(*config);
  if (!settings) return refused(settings.fault());
  for (const std::string& option : settings->ignored) outcome.text += option + ": without effect\n";
  if (const auto able = check_restrictions(*settings); !able) return refused(able.fault());
  for (const std::string& restriction : settings->unsupported_restrictions)
    outcome.text += "critical: " + restriction + "\n";
  const auto ports = check_ports(*settings);
  if (!ports) return refused(ports.fault());
  for (const std::string& advice : config::deployment_advice(*config, this_machine(*config)))
    outcome.text += "advice: " + advice + "\n";
  Status files = check_log_files(*log, *audit);
  if (files) files = check_restored_isolation(*config);
  const auto plan = files ? preview_start(settings->store, settings->znode) : files.fault();
  if (plan) outcome.text += preview_ignored_members(*settings);
  // zkServer.sh needs the settings to find a running server, also if the next start would fail.
  outcome.text +=
      memory_advice(*settings) + *ports + (plan ? *plan : "") + effective_settings(*config, *settings);
  if (!plan) {
    outcome.text += fmt::format("{}\nthe configuration is valid, but no server would start on these files\n",
                                plan.fault().message);
    return outcome;
  }
  outcome.starts = true;
  return outcome;
}

}  // namespace paddock
