#include "client/program/agent/local_requests.h"

#include <algorithm>
#include <array>

#include "client/program/agent/definition_reader.h"
#include "protocol/json/unicode.h"
#include "server/discovery/consul/query.h"

namespace paddock::agent {
namespace {

using LocalAction = LocalRequest::Action;

struct LocalRoute {
  std::string_view path;  // an id follows if it ends with '/'
  LocalAction action;
  std::string_view missing_id = {};  // the error for an empty id
  int missing_id_status = 400;
  std::string_view check_status = {};
};
// The first match applies.
constexpr auto kLocalRoutes = std::to_array<LocalRoute>({
    {"self", LocalAction::describe_agent},
    {"services", LocalAction::list_services},
    {"checks", LocalAction::list_checks},
    {"reload", LocalAction::reload},
    {"maintenance", LocalAction::enable_maintenance},
    {"service/register", LocalAction::register_service},
    {"service/deregister/", LocalAction::deregister_service, "ServiceID missing", 500},
    {"service/maintenance/", LocalAction::enable_maintenance, "Missing service ID"},
    {"service/", LocalAction::show_service, "Missing service ID"},
    {"check/register", LocalAction::register_check},
    {"check/deregister/", LocalAction::deregister_check, "CheckID missing", 500},
    {.path = "check/pass/", .action = LocalAction::update_check, .check_status = kPassing},
    {.path = "check/warn/", .action = LocalAction::update_check, .check_status = kWarning},
    {.path = "check/fail/", .action = LocalAction::update_check, .check_status = kCritical},
    {"check/update/", LocalAction::update_check},
});

// A replaced character would merge two ids, and a later request would not find its own.
void require_intact_names(const LocalRequest& local, std::string_view body) {
  if (!json::replace_broken_text(body)) return;
  const auto require_intact = [](const std::string& name) {
    if (name.find(json::kReplacementCharacter) != std::string::npos)
      throw Refusal{400, fmt::format("The ID or name \"{:.200}\" is not valid UTF-8", name)};
  };
  require_intact(local.id);
  require_intact(local.service.name);
  for (const CheckDefinition& check : local.service.checks) require_intact(check.id);
}

void read_registration(const http::Request& request, LocalRequest& local) {
  const Json document = parse_json(request.body);
  DefinitionReader reader(DefinitionReader::Origin::request);
  if (local.action == LocalAction::register_service) {
    local.service = reader.service(document);
    local.id = local.service.id;
    const auto replace = request.target.parameter("replace-existing-checks");
    local.replaces_checks = replace == "" || replace == "true";
  } else {
    ServiceCheck check = reader.service_check(document);
    local.id = check.service_id;
    local.service.checks.push_back(std::move(check.check));
  }
  require_intact_names(local, request.body);
  for (const DefinitionReader::Warning& warning : reader.warnings())
    local.warnings.push_back(warning.message);
}

void read_maintenance(const http::Target& target, LocalRequest& local) {
  const auto text = target.parameter("enable");
  if (!text) throw Refusal{400, "Missing value for enable"};
  const auto enable = catalog::parse_go_flag(*text);
  if (!enable || text->empty()) throw Refusal{400, fmt::format("Invalid value for enable: \"{}\"", *text)};
  if (!*enable) local.action = LocalAction::disable_maintenance;
  local.text = target.parameter("reason").value_or("");
}

void read_check_update(const http::Request& request, LocalRequest& local) {
  local.text = request.target.parameter("note").value_or("");
  if (!local.status.empty()) return;
  const Json document = parse_json(request.body);
  Fields fields(document);
  local.status = fields.text("status");
  if (!is_check_status(local.status))
    throw Refusal{400, fmt::format("Invalid check status: '{}'", local.status)};
  local.text = fields.text("output");
}

catalog::Filter read_filter(const http::Target& target, catalog::Endpoint endpoint) {
  const auto filter = catalog::parse_filter(catalog::filter_text(target), endpoint);
  if (!filter) throw Refusal{400, filter.fault().message};
  return *filter;
}

}  // namespace

std::optional<LocalRequest> read_local_request(const http::Request& request) {
  constexpr std::string_view kPrefix = "/v1/agent/";
  if (!request.target.path.starts_with(kPrefix)) return std::nullopt;
  const std::string path = request.target.path.substr(kPrefix.size());
  const auto route = std::find_if(kLocalRoutes.begin(), kLocalRoutes.end(), [&](const LocalRoute& one) {
    return one.path.ends_with('/') ? path.starts_with(one.path) : path == one.path;
  });
  if (route == kLocalRoutes.end()) return std::nullopt;
  const LocalAction action = route->action;
  if (request.method != (action < LocalAction::update_check ? "GET" : "PUT"))
    throw Refusal{405, fmt::format("method {} not allowed", request.method)};
  LocalRequest local{
      .action = action, .id = path.substr(route->path.size()), .status = std::string(route->check_status)};
  if (local.id.empty() && !route->missing_id.empty())
    throw Refusal{route->missing_id_status, std::string(route->missing_id)};
  if (action == LocalAction::register_service || action == LocalAction::register_check)
    read_registration(request, local);
  if (action == LocalAction::enable_maintenance) read_maintenance(request.target, local);
  if (action == LocalAction::update_check) read_check_update(request, local);
  if (action == LocalAction::list_services)
    local.filter = read_filter(request.target, catalog::Endpoint::agent_services);
  if (action == LocalAction::list_checks)
    local.filter = read_filter(request.target, catalog::Endpoint::agent_checks);
  return local;
}

}  // namespace paddock::agent
