#include "client/program/agent/local_services.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/program/agent/json.h"
#include "client/program/agent/local_documents.h"
#include "client/program/agent/responses.h"

namespace paddock::agent {
namespace {

std::string default_reason(const std::string& id) {
  return fmt::format(
      "Maintenance mode is enabled for this {}, but no reason was provided. This is a default message.",
      id == kNodeId ? "node" : "service");
}

// Returns true if the status has changed.
bool set_status(CheckStatus& check, std::string_view status, std::string output, Instant now) {
  if (output.size() > kMaxOutputBytes) output.resize(kMaxOutputBytes);
  const bool changes = check.status != status || !check.has_result;
  if (check.status != status) check.since = now;
  if (changes) check.published_output = output;
  check.status = status;
  check.output = std::move(output);
  check.has_result = true;
  return changes;
}

const CheckDefinition* find_check(const ServiceDefinition& service, const std::string& id) {
  const auto found = std::find_if(service.checks.begin(), service.checks.end(),
                                  [&](const CheckDefinition& check) { return check.id == id; });
  return found == service.checks.end() ? nullptr : &*found;
}

// `old`: the service before this registration, or null.
CheckStatus registered_state(const CheckDefinition& check, const LocalService* old, Instant now) {
  CheckStatus state{.since = now};
  if (!check.initial_status.empty()) state.status = check.initial_status;
  if (old != nullptr && old->checks.contains(check.id)) {
    state = old->checks.at(check.id);
    if (*find_check(old->definition, check.id) != check) state.successes = state.failures = 0;
  }
  state.is_from_file = false;
  state.expires.reset();
  if (check.kind == CheckDefinition::Kind::ttl) state.expires = now.plus_ms(check.period_ms);
  return state;
}

Decision accept_change(Decision::Change change, std::string id, std::optional<LocalService> service) {
  return {{200, "", ""}, change, std::move(id), std::move(service)};
}

}  // namespace

bool LocalService::awaits_probes() const {
  return std::any_of(definition.checks.begin(), definition.checks.end(), [&](const CheckDefinition& check) {
    return check.kind != CheckDefinition::Kind::ttl && !checks.at(check.id).has_result;
  });
}

bool LocalService::is_critical() const {
  return maintenance || std::any_of(checks.begin(), checks.end(),
                                    [](const auto& check) { return check.second.status == kCritical; });
}

bool LocalService::is_overdue(Instant now) const {
  return std::any_of(definition.checks.begin(), definition.checks.end(), [&](const CheckDefinition& check) {
    const CheckStatus& state = checks.at(check.id);
    return check.deregister_after_ms > 0 && state.status == kCritical &&
           state.since.plus_ms(check.deregister_after_ms) <= now;
  });
}

std::vector<CheckDefinition> LocalService::added_checks() const {
  std::vector<CheckDefinition> added;
  for (const CheckDefinition& check : definition.checks) {
    if (is_from_file && !checks.at(check.id).is_from_file) added.push_back(check);
  }
  return added;
}

std::string LocalService::format_state(Now now) const {
  Json state = Json::object();
  if (maintenance) state["Maintenance"] = *maintenance;
  for (const auto& [id, check] : checks) {
    if (!check.expires || !check.has_result) continue;
    state["Checks"][id] = {{"Status", check.status},
                           {"Output", check.output},
                           {"Expires", now.wall.ms + check.expires->ms() - now.monotonic.ms()}};
  }
  return dump(state);
}

void LocalService::restore_state(std::string_view text, Now now) {
  try {
    const Json document = parse_json(text);
    Fields fields(document);
    if (std::string reason = fields.text("maintenance"); !reason.empty()) maintenance = std::move(reason);
    for (const auto& [id, object] : fields.entries("checks")) {
      const CheckDefinition* check = find_check(definition, id);
      Fields state(*object);
      const std::string status = state.text("status");
      const int64_t expires_ms = state.number("expires");
      if (check == nullptr || check->kind != CheckDefinition::Kind::ttl || !is_check_status(status)) continue;
      if (expires_ms <= now.wall.ms) {
        set_status(checks.at(id), kCritical, "TTL expired", now.monotonic);
        continue;
      }
      set_status(checks.at(id), status, state.text("output"), now.monotonic);
      checks.at(id).expires = now.monotonic.plus_ms(std::min(expires_ms - now.wall.ms, check->period_ms));
    }
  } catch (const Refusal&) {
    return;  // a heartbeat is not synced, so a crash may have left the file incomplete
  }
}

LocalServices::LocalServices(NodeInfo node) : node_(std::move(node)) {
  services_[kNodeId].is_from_file = true;
}

const LocalService* LocalServices::find(const std::string& id) const {
  const auto found = services_.find(id);
  return found == services_.end() ? nullptr : &found->second;
}

const LocalService* LocalServices::owner_of(const std::string& check_id) const {
  const auto found = owners_.find(check_id);
  return found == owners_.end() ? nullptr : find(found->second);
}

void LocalServices::put(const std::string& id, std::optional<LocalService> service) {
  if (const auto old = services_.extract(id)) {
    for (const auto& check : old.mapped().checks) owners_.erase(check.first);
  }
  if (!service) return;
  for (const auto& check : service->checks) owners_[check.first] = id;
  services_.emplace(id, std::move(*service));
}

Decision LocalServices::current(const std::string& id, Decision::Change change) const {
  const LocalService* service = find(id);
  return accept_change(change, id, service != nullptr ? std::optional(*service) : std::nullopt);
}

Result<LocalService> LocalServices::from_file(const ServiceDefinition& definition, const ServiceFiles& files,
                                              Instant now) const {
  const LocalService* old = find(definition.id);
  LocalService service{.definition = definition, .is_from_file = true};
  for (const CheckDefinition& check : definition.checks) {
    const LocalService* owner = owner_of(check.id);
    if (owner != nullptr && !owner->is_from_file && !files.services.contains(owner->definition.id)) {
      return make_fault(R"({}: the check ID "{}" is in use by the service "{}")",
                        files.check_places.at(check.id), check.id, owner->definition.id);
    }
    const bool is_unchanged = owner != nullptr && *find_check(owner->definition, check.id) == check;
    CheckStatus& state = service.checks[check.id];
    state = is_unchanged ? owner->checks.at(check.id) : registered_state(check, old, now);
    state.is_from_file = true;
  }
  if (old == nullptr) return service;
  service.maintenance = old->maintenance;
  for (const CheckDefinition& check : old->added_checks()) {
    if (files.check_places.contains(check.id)) continue;
    service.checks[check.id] = old->checks.at(check.id);
    service.definition.checks.push_back(check);
  }
  if (const auto excess = excess_of_checks(service.definition))
    return make_fault("{}: {}", files.check_places.at(definition.checks.back().id), *excess);
  return service;
}

Status LocalServices::apply_files(const ServiceFiles& files, Instant now) {
  LocalServices next(node_);
  for (const auto& [id, service] : services_) {
    if (!service.is_from_file && !files.services.contains(id)) next.put(id, service);
  }
  for (const auto& [id, definition] : files.services) {
    auto service = from_file(definition, files, now);
    if (!service) return service.fault();
    next.put(id, std::move(*service));
  }
  *this = std::move(next);
  return ok_status();
}

Decision LocalServices::decide(const LocalRequest& request, Instant now) const {
  using Action = LocalRequest::Action;
  const LocalService* service = find(request.id);
  switch (request.action) {
    case Action::describe_agent:
      return {describe_agent(*this)};
    case Action::list_services:
      return {list_services(*this, request.filter)};
    case Action::list_checks:
      return {list_checks(*this, request.filter)};
    case Action::show_service:
      if (service == nullptr) return {text_response(404, "unknown service ID: " + request.id)};
      return {describe_service(service->definition, node_.datacenter)};
    case Action::register_service:
      return define(request.service, !request.replaces_checks, now);
    case Action::deregister_service:
      return accept_change(service != nullptr ? Decision::Change::definition : Decision::Change::none,
                           request.id, std::nullopt);
    case Action::enable_maintenance:
    case Action::disable_maintenance: {
      if (service == nullptr)
        return {text_response(404, fmt::format("No service registered with ID \"{}\"", request.id))};
      LocalService next = *service;
      if (request.action == Action::disable_maintenance) {
        next.maintenance.reset();
      } else if (!next.maintenance) {
        next.maintenance = request.text.empty() ? default_reason(request.id) : request.text;
      }
      return accept_change(Decision::Change::maintenance, request.id, std::move(next));
    }
    case Action::register_check: {
      if (service == nullptr)
        return {text_response(500, fmt::format("ServiceID \"{}\" does not exist", request.id))};
      ServiceDefinition definition = service->definition;
      definition.checks = request.service.checks;
      Decision decision = define(std::move(definition), true, now);
      if (decision.service) decision.service->is_from_file = service->is_from_file;
      return decision;
    }
    case Action::deregister_check:
    case Action::update_check:
    case Action::reload:
      break;
  }
  return decide_on_check(request, now);
}

Decision LocalServices::define(ServiceDefinition definition, bool keeps_checks, Instant now) const {
  const LocalService* old = find(definition.id);
  LocalService next{std::move(definition)};
  for (const CheckDefinition& check : next.definition.checks) {
    const LocalService* owner = owner_of(check.id);
    if (owner != nullptr && owner != old)
      return {text_response(400, fmt::format("Invalid check: the ID \"{}\" is in use", check.id))};
    next.checks[check.id] = registered_state(check, old, now);
  }
  if (old != nullptr) next.maintenance = old->maintenance;
  if (old != nullptr && keeps_checks) {
    for (const CheckDefinition& check : old->definition.checks) {
      if (next.checks.emplace(check.id, old->checks.at(check.id)).second)
        next.definition.checks.push_back(check);
    }
  }
  if (const auto excess = excess_of_checks(next.definition)) return {text_response(400, *excess)};
  const std::string id = next.definition.id;
  return accept_change(Decision::Change::definition, id, std::move(next));
}

Decision LocalServices::decide_on_check(const LocalRequest& request, Instant now) const {
  const LocalService* owner = owner_of(request.id);
  if (request.action == LocalRequest::Action::deregister_check) {
    if (owner == nullptr) return accept_change(Decision::Change::none, "", std::nullopt);
    LocalService next = *owner;
    next.checks.erase(request.id);
    std::erase_if(next.definition.checks,
                  [&](const CheckDefinition& check) { return check.id == request.id; });
    return accept_change(Decision::Change::definition, owner->definition.id, std::move(next));
  }
  const CheckDefinition* check = owner != nullptr ? find_check(owner->definition, request.id) : nullptr;
  if (check == nullptr || check->kind != CheckDefinition::Kind::ttl)
    return {text_response(500, fmt::format("CheckID \"{}\" does not have associated TTL", request.id))};
  LocalService next = *owner;
  CheckStatus& state = next.checks.at(request.id);
  set_status(state, request.status, request.text, now);
  state.expires = now.plus_ms(check->period_ms);
  return accept_change(Decision::Change::heartbeat, owner->definition.id, std::move(next));
}

bool LocalServices::record(const std::string& service_id, const std::string& check_id,
                           std::string_view status, std::string output, Instant now) {
  LocalService& service = services_.at(service_id);
  const CheckDefinition& check = *find_check(service.definition, check_id);
  CheckStatus& state = service.checks.at(check_id);
  const bool has_failed = status == kCritical;
  const int64_t threshold =
      std::max<int64_t>(has_failed ? check.failures_before_critical : check.successes_before_passing, 1);
  // As in Consul, the first result reaches the threshold at once.
  const bool is_first = state.successes == 0 && state.failures == 0;
  int64_t& count = has_failed ? state.failures : state.successes;
  count = is_first || count >= threshold ? threshold : count + 1;
  (has_failed ? state.successes : state.failures) = 0;
  if (count < threshold) {
    const bool warns =
        has_failed && check.failures_before_warning > 0 && count >= check.failures_before_warning;
    if (!warns || state.status == kCritical) return false;
    status = kWarning;
  }
  return set_status(state, status, std::move(output), now);
}

LocalServices::Expired LocalServices::expire(Instant now) {
  Expired expired;
  for (auto& [id, service] : services_) {
    bool has_changed = false;
    for (const CheckDefinition& check : service.definition.checks) {
      CheckStatus& state = service.checks.at(check.id);
      if (state.expires && *state.expires <= now) {
        state.expires.reset();
        std::string output = "TTL expired";
        if (!state.output.empty() && !state.output.starts_with(output))
          output += fmt::format(" (last output before timeout follows): {}", state.output);
        has_changed |= set_status(state, kCritical, std::move(output), now);
      }
    }
    if (has_changed) expired.changed.push_back(id);
    if (service.is_overdue(now)) expired.critical.push_back(id);
  }
  return expired;
}

std::optional<std::string> LocalServices::fault_of(const SessionRecord& session) const {
  if (session.node_id != node_.id) return std::nullopt;
  for (const auto* ids : {&session.node_checks, &session.service_checks}) {
    for (const std::string& id : *ids) {
      if (id == kSerfHealth) continue;
      const LocalService* owner = owner_of(id);
      if (owner == nullptr) return fmt::format("Missing check '{}' registration", id);
      if (owner->checks.at(id).status == kCritical) return fmt::format("Check '{}' is in critical state", id);
    }
  }
  return std::nullopt;
}

}  // namespace paddock::agent
