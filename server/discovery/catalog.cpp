#include "server/discovery/catalog.h"

#include <algorithm>
#include <tuple>

#include "protocol/base/text.h"
#include "protocol/services/instance_fields.h"

namespace paddock::catalog {
namespace {

bool differs_in_health_only(const services::ServiceRecord& a, const services::ServiceRecord& b) {
  const auto without_status = [](std::map<std::string, std::string> metadata) {
    metadata.erase(services::kStatusKey);
    return metadata;
  };
  return std::tie(a.address, a.port, a.tags, a.agent) == std::tie(b.address, b.port, b.tags, b.agent) &&
         without_status(a.metadata) == without_status(b.metadata);
}

size_t passing_in(const Service& service) {
  return static_cast<size_t>(std::count_if(service.instances.begin(), service.instances.end(),
                                           [](const InstancePtr& one) { return one->record.healthy; }));
}

// Null if there is no such list.
const std::vector<std::string>* listed_instances(const Instance* node) {
  if (node == nullptr) return nullptr;
  const auto& agent = node->record.agent;
  if (!agent) return nullptr;
  const auto& paths = agent->instances;
  return paths ? &*paths : nullptr;
}

std::pair<std::string, std::string> service_and_id(const std::string& path) {
  const size_t slash = path.find('/');
  return {path.substr(0, slash), path.substr(slash + 1)};
}

}  // namespace

CatalogChanges Catalog::apply(const UpdateBatch& batch) {
  CatalogChanges changes;
  size_t next = 0;
  if (batch.snapshot_zxid) {
    changes.is_replaced = true;
    begin_snapshot(batch.nodes.at(next++), *batch.snapshot_zxid);
    while (next < batch.snapshot_nodes) load(batch.nodes[next++], changes);
  }
  while (next < batch.nodes.size()) update(batch.nodes[next++], changes);
  publish(changes);
  return changes;
}

int64_t Catalog::index_of(const std::string& key) const {
  const auto group = groups_.find(key);
  return group == groups_.end() ? index_of_unknown_ : group->second.index;
}

const Instance* Catalog::find(const std::string& service, const std::string& id) const {
  const auto group = groups_.find(to_lower(service));
  if (!is_base_readable_ || group == groups_.end()) return nullptr;
  const auto directory = group->second.directories.find(service);
  if (directory == group->second.directories.end() || !directory->second.is_readable) return nullptr;
  const auto instance = directory->second.instances.find(id);
  return instance == directory->second.instances.end() ? nullptr : instance->second.get();
}

const Instance* Catalog::find_node(const std::string& name) const {
  return find(kNodesService, name);
}

// The index of a service is not older than the removal of any of its instances.
int64_t Catalog::index_of_node(const std::string& name) const {
  const Instance* node = find_node(name);
  const std::vector<std::string>* paths = listed_instances(node);
  if (paths == nullptr) return index_of_all_;
  int64_t index = std::max(node->modify_index, last_acl_index_);
  for (const std::string& path : *paths) {
    const auto [service, id] = service_and_id(path);
    const Instance* instance = find(service, id);
    index = std::max(index, instance != nullptr ? instance->modify_index : index_of(to_lower(service)));
  }
  return index;
}

std::vector<const Instance*> Catalog::instances_of_node(const std::string& name) const {
  std::vector<const Instance*> instances;
  if (const std::vector<std::string>* paths = listed_instances(find_node(name))) {
    for (const std::string& path : std::set<std::string>(paths->begin(), paths->end())) {
      const auto [service, id] = service_and_id(path);
      if (const Instance* instance = find(service, id)) instances.push_back(instance);
    }
    return instances;
  }
  for (const auto& entry : services_) {
    for (const InstancePtr& instance : entry.second->instances) {
      const std::string& node = instance->node_name();
      if (node.size() == name.size() && to_lower(node) == name) instances.push_back(instance.get());
    }
  }
  return instances;
}

// A restore brings back old stats, so the indexes of a catalog that was served begin at the snapshot.
void Catalog::begin_snapshot(const NodeUpdate& base, int64_t zxid) {
  last_acl_index_ = least_loaded_index_ = std::max<int64_t>(is_loaded_ ? zxid : 0, 1);
  index_of_unknown_ = std::max(base.zxid, least_loaded_index_);
  index_of_all_ = index_of_registrations_ = index_of_unknown_;
  is_loaded_ = true;
  is_base_readable_ = base.is_readable || !base.exists;
  if (nodes_) changed_.insert(kNodesService);
  for (const auto& entry : services_) changed_.insert(entry.first);
  groups_.clear();
  removed_.clear();
  counts_.skipped = 0;
}

// A znode that is not visible counts too: its last change may have hidden it.
void Catalog::load(const NodeUpdate& node, CatalogChanges& changes) {
  const std::string key = to_lower(node.service);
  groups_.try_emplace(key, Group{{}, least_loaded_index_});
  update(node, changes);
  raise(key, node.zxid, Scope::registration);
}

void Catalog::update(const NodeUpdate& node, CatalogChanges& changes) {
  if (node.service.empty()) return update_base(node);
  if (node.id.empty()) return update_directory(to_lower(node.service), node);
  update_instance(to_lower(node.service), node, changes);
}

void Catalog::update_base(const NodeUpdate& node) {
  const bool is_readable = node.is_readable || !node.exists;
  if (std::exchange(is_base_readable_, is_readable) == is_readable) return;
  for (const auto& [key, group] : groups_) {
    for (const auto& [name, directory] : group.directories) {
      if (directory.is_readable && !directory.instances.empty()) raise(key, node.zxid, Scope::directory);
    }
  }
}

Catalog::Directory& Catalog::directory_of(const std::string& key, const std::string& name) {
  return groups_.try_emplace(key, Group{{}, index_of_unknown_}).first->second.directories[name];
}

void Catalog::update_directory(const std::string& key, const NodeUpdate& node) {
  Directory& directory = directory_of(key, node.service);
  const bool was_readable = std::exchange(directory.is_readable, node.is_readable);
  if (is_base_readable_ && was_readable != node.is_readable && !directory.instances.empty())
    raise(key, node.zxid, Scope::directory);
  if (node.exists) return;
  counts_.skipped -= directory.skipped.size();
  Group& group = groups_.at(key);
  group.directories.erase(node.service);
  if (group.directories.empty()) removed_.push_back(key);
  forget_removed_services();
}

void Catalog::forget_removed_services() {
  for (; removed_.size() > kMaxRemovedServices; removed_.pop_front()) {
    const auto group = groups_.find(removed_.front());
    if (group == groups_.end() || !group->second.directories.empty()) continue;
    index_of_unknown_ = std::max(index_of_unknown_, group->second.index);
    groups_.erase(group);
  }
}

void Catalog::update_instance(const std::string& key, const NodeUpdate& node, CatalogChanges& changes) {
  Directory& directory = directory_of(key, node.service);
  const InstancePtr instance = parse(node, directory, changes);
  const auto known = directory.instances.find(node.id);
  const InstancePtr old = known == directory.instances.end() ? nullptr : known->second;
  if (old ? instance && old->record == instance->record : !instance) return;
  if (instance) {
    directory.instances[node.id] = instance;
  } else {
    directory.instances.erase(known);
  }
  if (!is_base_readable_ || !directory.is_readable) return;
  const bool is_health = old && instance && differs_in_health_only(old->record, instance->record);
  raise(key, node.zxid, is_health ? Scope::health : Scope::registration);
}

InstancePtr Catalog::parse(const NodeUpdate& node, Directory& directory, CatalogChanges& changes) {
  const auto earlier = directory.skipped.extract(node.id);
  if (earlier) --counts_.skipped;
  if (!node.is_readable) return nullptr;
  auto record = services::parse_service_record(node.data);
  if (!record) {
    const std::string& reason = record.fault().message;
    if (!earlier || earlier.mapped() != reason) changes.skipped.push_back({node.service, node.id, reason});
    directory.skipped[node.id] = reason;
    ++counts_.skipped;
    return nullptr;
  }
  Instance instance{node.service, node.id, std::move(*record), {}, node.created_zxid, node.zxid};
  for (const std::string& tag : instance.record.tags) instance.tag_keys.push_back(to_lower(tag));
  std::sort(instance.tag_keys.begin(), instance.tag_keys.end());
  return std::make_shared<const Instance>(std::move(instance));
}

void Catalog::raise(const std::string& key, int64_t zxid, Scope scope) {
  int64_t& index = groups_.at(key).index;
  index = std::max(index, zxid);
  index_of_all_ = std::max(index_of_all_, zxid);
  if (scope == Scope::directory) last_acl_index_ = std::max(last_acl_index_, zxid);
  if (scope != Scope::health) index_of_registrations_ = std::max(index_of_registrations_, zxid);
  changed_.insert(key);
}

ServicePtr Catalog::build(const std::string& key) const {
  const auto group = groups_.find(key);
  if (!is_base_readable_ || group == groups_.end()) return nullptr;
  Service service;
  std::set<std::string_view> tags;
  for (const auto& [name, directory] : group->second.directories) {
    if (!directory.is_readable) continue;
    for (const auto& [id, instance] : directory.instances) {
      service.instances.push_back(instance);
      tags.insert(instance->record.tags.begin(), instance->record.tags.end());
    }
  }
  if (service.instances.empty()) return nullptr;
  service.name = service.instances.front()->service;
  service.tags.assign(tags.begin(), tags.end());
  return std::make_shared<const Service>(std::move(service));
}

void Catalog::publish(CatalogChanges& changes) {
  for (const std::string& key : changed_) {
    if (key == kNodesService) {
      nodes_ = build(key);
      changes.services.push_back({key, nodes_});
      continue;
    }
    if (const auto old = services_.extract(key)) {
      const size_t passing = passing_in(*old.mapped());
      counts_.passing -= passing;
      counts_.critical -= old.mapped()->instances.size() - passing;
    }
    ServicePtr service = build(key);
    if (service) {
      const size_t passing = passing_in(*service);
      counts_.passing += passing;
      counts_.critical += service->instances.size() - passing;
      services_.emplace(key, service);
    }
    changes.services.push_back({key, std::move(service)});
  }
  changed_.clear();
  counts_.services = services_.size();
}

}  // namespace paddock::catalog
