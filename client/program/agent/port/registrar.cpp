#include "client/program/agent/port/registrar.h"

#include <fmt/ranges.h>

#include <filesystem>
#include <utility>

#include "client/program/agent/local_documents.h"
#include "client/program/agent/responses.h"
#include "client/program/shell/output/errors.h"
#include "protocol/config/text_file.h"

namespace paddock::agent {
namespace {

using client::shell::print_notice;

constexpr size_t kMaxDiskOperations = 8192;

void print_about(const std::string& id, std::string_view text) {
  print_notice(fmt::format("{}: {}", id == kNodeId ? "node" : "service " + id, text));
}

void print_failure(const Status& status) {
  if (!status) print_notice(status.fault().message);
}

Status check_restrictions(const ServiceFiles& files) {
  if (files.restrictions.empty()) return ok_status();
  return make_fault(
      "the agent does not start with these settings, because it cannot enforce them:\n  {}\n"
      "It checks no tokens or certificates, so everyone who reaches its port can read and change all keys "
      "and services. To accept that, remove these settings, or give --config-dir a directory with only the "
      "service files. See docs/discovery.md#security",
      fmt::join(files.restrictions, "\n  "));
}

}  // namespace

Registrar::Registrar(const client::ClientPtr& zk, const NodeInfo& node, RegistrarOptions options,
                     const DataDirectory& directory, Publisher::HasServer has_server)
    : options_(std::move(options)),
      directory_(directory),
      services_(node),
      probes_(zk, std::bind_front(&Registrar::record, this)),
      publisher_(zk, options_.base, node.name, std::move(has_server)),
      disk_(zk->executor()) {}

Registrar::~Registrar() {
  disk_.stop();
  for (const auto& [id, change] : unstored_) print_failure(storing(services_.current(id, change))());
}

Result<ServiceFiles> Registrar::read_files() const {
  std::vector<FileText> files;
  if (options_.config_directory.empty()) return parse_service_files(files);
  const auto paths = files_in(options_.config_directory, "");
  if (!paths) return paths.fault();
  for (const std::string& path : *paths) {
    std::error_code ignored;
    if (!has_service_file_extension(path) || std::filesystem::is_directory(path, ignored)) continue;
    auto text = config::read_text(path);
    if (!text) return text.fault();
    files.push_back({path, std::move(*text)});
  }
  return parse_service_files(files);
}

void Registrar::load_stored(const LocalRequest& request, const std::string& source) {
  Decision decision = services_.decide(request, monotonic_now());
  if (!decision.service) return print_notice(fmt::format("{}: skipped: {}", source, decision.response.body));
  services_.put(decision.id, std::move(decision.service));
}

Status Registrar::load_stored_services() {
  const auto paths = directory_.definition_files();
  if (!paths) return paths.fault();
  for (const std::string& path : *paths) {
    const auto text = config::read_file(path);
    if (!text) return text.fault();
    const auto service = parse_service(*text);
    if (!service) {
      print_notice(fmt::format("{}: skipped: {}", path, service.fault().message));
    } else if (services_.find(service->id) == nullptr) {
      load_stored({LocalRequest::Action::register_service, service->id, *service}, path);
    } else {
      store_later(service->id,
                  Decision::Change::definition);  // so that it does not return when the file goes
    }
  }
  return ok_status();
}

void Registrar::load_stored_checks(const std::string& id) {
  const std::string text = directory_.checks_of(id);
  if (text.empty()) return;
  const auto checks = parse_checks(text);
  if (!checks) return print_about(id, "the stored checks are skipped: " + checks.fault().message);
  LocalRequest request{LocalRequest::Action::register_check, id};
  for (const CheckDefinition& check : *checks) {
    request.service.checks = {check};
    if (!services_.find(id)->checks.contains(check.id)) load_stored(request, "check " + check.id);
  }
  // A check that a file has replaced must not return when that file goes.
  if (services_.find(id)->added_checks().size() != checks->size())
    store_later(id, Decision::Change::definition);
}

Status Registrar::start() {
  const auto files = read_files();
  if (!files) return files.fault();
  if (Status accepted = check_restrictions(*files); !accepted) return accepted;
  if (Status applied = services_.apply_files(*files, monotonic_now()); !applied) return applied;
  for (const std::string& warning : files->warnings) print_notice(warning);
  for (const auto& entry : files->services) load_stored_checks(entry.first);
  if (Status loaded = load_stored_services(); !loaded) return loaded;
  held_back_ = all_ids();
  for (const std::string& id : held_back_) {
    LocalService service = *services_.find(id);
    service.restore_state(directory_.state_of(id), both_clocks());
    services_.put(id, std::move(service));
  }
  synchronize(held_back_, [] {});
  return ok_status();
}

void Registrar::reload(const Respond& respond) {
  const auto files = std::make_shared<ServiceFiles>();
  const auto read = [this, files]() -> Status {
    auto result = read_files();
    if (!result) return result.fault();
    *files = std::move(*result);
    return ok_status();
  };
  const auto apply = [this, files, respond](Status status) {
    if (status) status = apply_files(*files, [respond] { respond({200, "", ""}); });
    if (status) return print_notice("service files reloaded");
    print_notice("reload failed: " + status.fault().message);
    respond(text_response(500, "Failed to reload the service files: " + status.fault().message));
  };
  disk_.push([read, apply] { return DiskQueue::Operation{read, apply}; });
}

Status Registrar::apply_files(const ServiceFiles& files, Done done) {
  const LocalServices before = services_;
  if (Status applied = services_.apply_files(files, monotonic_now()); !applied) return applied;
  for (const std::string& warning : files.warnings) print_notice(warning);
  // A failed reload would not close the port either.
  if (const Status accepted = check_restrictions(files); !accepted)
    print_notice("the next start will fail: " + accepted.fault().message);
  Ids ids = all_ids();
  for (const auto& [id, old] : before.services()) {
    const LocalService* service = services_.find(id);
    if (service == nullptr) print_about(id, "deregistered, because no file defines it any more");
    if (service == nullptr || service->is_from_file != old.is_from_file ||
        service->added_checks() != old.added_checks())
      store_later(id, Decision::Change::definition);
    ids.insert(id);
  }
  synchronize(std::move(ids), std::move(done));
  return ok_status();
}

std::function<Status()> Registrar::storing(const Decision& decision) const {
  if (decision.change == Decision::Change::none) return ok_status;
  if (!decision.service) return std::bind_front(&DataDirectory::remove, &directory_, decision.id);
  const LocalService& service = *decision.service;
  if (decision.change != Decision::Change::definition) {
    const bool is_durable =
        decision.change == Decision::Change::maintenance || service.maintenance.has_value();
    return std::bind_front(&DataDirectory::save_state, &directory_, decision.id,
                           service.format_state(both_clocks()), is_durable);
  }
  if (service.is_from_file)
    return std::bind_front(&DataDirectory::save_checks, &directory_, decision.id,
                           format_checks(decision.id, service.added_checks()));
  return std::bind_front(&DataDirectory::save_definition, &directory_, decision.id,
                         format_service(service.definition));
}

// A full disk must neither make healthy services critical, nor cause a message for each heartbeat.
void Registrar::store_later(const std::string& id, Decision::Change change) {
  if (!unstored_.emplace(id, change).second) return;
  disk_.push([this, id, change] {
    unstored_.erase({id, change});
    DiskQueue::Operation operation{storing(services_.current(id, change))};
    if (change != Decision::Change::heartbeat) operation.done = print_failure;
    return operation;
  });
}

void Registrar::handle(const LocalRequest& request, const Respond& respond) {
  if (!request.needs_disk()) return carry_out(request, respond);
  if (disk_.size() >= kMaxDiskOperations)
    return respond(text_response(500, "Too many requests are waiting for the agent's disk"));
  if (request.action == LocalRequest::Action::reload) return reload(respond);
  const auto finish = [this, request, respond](const Status& stored) {
    stored ? carry_out(request, respond) : respond(text_response(500, "The agent " + stored.fault().message));
  };
  disk_.push([this, request, finish] {
    return DiskQueue::Operation{storing(services_.decide(request, monotonic_now())), finish};
  });
}

// A stored request is decided again, because checks may have changed their states meanwhile.
void Registrar::carry_out(const LocalRequest& request, const Respond& respond) {
  Decision decision = services_.decide(request, monotonic_now());
  if (decision.change == Decision::Change::none) return respond(std::move(decision.response));
  const LocalService* old = services_.find(decision.id);
  if (old == nullptr || (decision.service && decision.service->definition != old->definition)) {
    for (const std::string& warning : request.warnings) print_about(decision.id, warning);
  }
  services_.put(decision.id, std::move(decision.service));
  if (decision.change == Decision::Change::heartbeat) store_later(decision.id, decision.change);
  const Done done = std::bind_front(respond, std::move(decision.response));
  decision.change == Decision::Change::definition ? synchronize({decision.id}, done)
                                                  : publish({decision.id}, done);
}

void Registrar::deregister_overdue(const std::string& id) {
  if (!overdue_.insert(id).second) return;
  disk_.push([this, id] {
    overdue_.erase(id);
    const LocalService* service = services_.find(id);
    if (service == nullptr || !service->is_overdue(monotonic_now())) return DiskQueue::Operation{};
    print_about(id, "deregistered, because a check has been critical for too long");
    services_.put(id, std::nullopt);
    synchronize({id}, [] {});
    return DiskQueue::Operation{storing(services_.current(id, Decision::Change::definition)), print_failure};
  });
}

void Registrar::record(const std::string& id, const std::string& check_id, std::string_view status,
                       const std::string& output) {
  if (!services_.record(id, check_id, status, output, monotonic_now())) return;
  print_about(id, output);
  publish({id});
}

void Registrar::tick() {
  const Instant now = monotonic_now();
  const LocalServices::Expired expired = services_.expire(now);
  for (const std::string& id : expired.changed) {
    print_about(id, "critical: a TTL has expired");
    publish({id});
  }
  for (const std::string& id : expired.critical) deregister_overdue(id);
  publisher_.tick(now);
}

Registrar::Ids Registrar::all_ids() const {
  Ids ids;
  for (const auto& entry : services_.services()) ids.insert(entry.first);
  return ids;
}

void Registrar::synchronize(Ids ids, Done done) {
  for (const std::string& id : ids) {
    const LocalService* service = services_.find(id);
    probes_.set(id, service != nullptr ? service->definition.checks : std::vector<CheckDefinition>());
    if (service == nullptr) held_back_.erase(id);
  }
  ids.insert(kNodeId);  // its znode lists the instances
  publish(std::move(ids), std::move(done));
}

bool Registrar::is_held_back(const std::string& id) {
  if (!held_back_.contains(id)) return false;
  const LocalService& service = *services_.find(id);
  const LocalService& node = *services_.find(kNodeId);
  if (service.awaits_probes() || node.awaits_probes()) return !service.maintenance && !node.maintenance;
  held_back_.erase(id);
  return false;
}

void Registrar::publish(Ids ids, Done done) {
  if (ids.contains(kNodeId)) {
    const std::string state = published_node_state(services_);
    if (std::exchange(node_state_, state) != state) ids.merge(all_ids());
    ids.insert(held_back_.begin(), held_back_.end());
  }
  const Done count_down = [left = std::make_shared<size_t>(ids.size()), done = std::move(done)] {
    if (--*left == 0) done();
  };
  for (const std::string& id : ids) {
    if (services_.find(id) == nullptr) {
      publisher_.withdraw(id, count_down);
    } else if (is_held_back(id)) {
      publisher_.reserve(id, published_instance(services_, id, options_.payload));
      count_down();
    } else {
      publisher_.publish(id, published_instance(services_, id, options_.payload), count_down);
    }
  }
}

}  // namespace paddock::agent
