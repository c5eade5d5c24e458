#include "client/program/agent/definitions.h"

#include <fmt/format.h>

#include "client/program/agent/definition_reader.h"
#include "protocol/base/text.h"

namespace paddock::agent {
namespace {

Json check_json(const CheckDefinition& check) {
  const auto duration = [](int64_t ms) { return fmt::format("{}ms", ms); };
  Json object = {{"CheckID", check.id},
                 {"Name", check.name},
                 {"Notes", check.notes},
                 {"Status", check.initial_status},
                 {"Method", check.method},
                 {"Body", check.body},
                 {"TLSSkipVerify", check.skips_tls_verification},
                 {"TLSServerName", check.tls_server_name},
                 {"GRPCUseTLS", check.uses_tls},
                 {"DisableRedirects", !check.follows_redirects},
                 {"Timeout", duration(check.timeout_ms)},
                 {"DeregisterCriticalServiceAfter", duration(check.deregister_after_ms)},
                 {"SuccessBeforePassing", check.successes_before_passing},
                 {"FailuresBeforeWarning", check.failures_before_warning},
                 {"FailuresBeforeCritical", check.failures_before_critical}};
  const bool is_ttl = check.kind == CheckDefinition::Kind::ttl;
  object[is_ttl ? "TTL" : "Interval"] = duration(check.period_ms);
  if (!is_ttl) object[to_upper(check_type(check.kind))] = check.target;
  for (const auto& [name, value] : check.headers) object["Header"][name].push_back(value);
  return object;
}

Json stored_checks(const std::string& service_id, const std::vector<CheckDefinition>& checks) {
  Json list = Json::array();
  for (const CheckDefinition& check : checks) {
    if (check.kind == CheckDefinition::Kind::script) continue;
    list.push_back(check_json(check));
    list.back()["ServiceID"] = service_id;
  }
  return list;
}

}  // namespace

const char* check_type(CheckDefinition::Kind kind) {
  static constexpr const char* kTypes[] = {"ttl", "http", "tcp", "script", "grpc"};
  return kTypes[static_cast<size_t>(kind)];
}

// An instance holds the checks of its service and of its node.
std::optional<std::string> excess_of_checks(const ServiceDefinition& service) {
  const bool is_node = service.id == kNodeId;
  const size_t limit = is_node ? 128 : 32;
  if (service.checks.size() <= limit) return std::nullopt;
  return fmt::format("Invalid check: a {} can have at most {} checks", is_node ? "node" : "service", limit);
}

std::string format_service(const ServiceDefinition& service) {
  return dump({{"ID", service.id},
               {"Name", service.name},
               {"Address", service.address},
               {"Port", service.port},
               {"TaggedAddresses", tagged_addresses_json(service)},
               {"Tags", service.tags},
               {"Meta", service.meta},
               {"Weights", {{"Passing", service.passing_weight}, {"Warning", service.warning_weight}}},
               {"EnableTagOverride", service.enables_tag_override},
               {"Checks", stored_checks(service.id, service.checks)}});
}

Result<ServiceDefinition> parse_service(std::string_view text) {
  try {
    return DefinitionReader(DefinitionReader::Origin::request).service(parse_json(text));
  } catch (const Refusal& refusal) {
    return Fault{refusal.message};
  }
}

std::string format_checks(const std::string& service_id, const std::vector<CheckDefinition>& checks) {
  return dump(stored_checks(service_id, checks));
}

Result<std::vector<CheckDefinition>> parse_checks(std::string_view text) {
  try {
    DefinitionReader reader(DefinitionReader::Origin::request);
    std::vector<CheckDefinition> checks;
    for (const Json& object : parse_json(text)) checks.push_back(reader.service_check(object).check);
    return checks;
  } catch (const Refusal& refusal) {
    return Fault{refusal.message};
  }
}

}  // namespace paddock::agent
