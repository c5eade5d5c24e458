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
  if (node == nullptr || node->has_failed) return nullptr;
  const auto& agent = node->record.agent;
  if (!agent) return nullptr;
  const auto& paths = agent->instances;
  return paths ? &*paths : nullptr;
}

std::pair<std::string, std::string> service_and_id(const std::string& path) {
  const size_t slash = path.find('/');
  return {path.substr(0, slash), path.substr(slash + 1)};
}

InstancePtr make_instance(const NodeUpdate& node, services::ServiceRecord record) {
  Instance instance{node.service, node.id, std::move(record), {}, node.created_zxid, node.zxid, node.is_copy};
  if (const auto& agent = instance.record.agent;
      agent && services::service_directory(agent->service_name) == node.service)
    instance.service = agent->service_name;
  for (const std::string& tag : instance.record.tags) instance.tag_keys.push_back(to_lower(tag));
  std::sort(instance.tag_keys.begin(), instance.tag_keys.end());
  return std::make_shared<const Instance>(std::move(instance));
}

// As in Consul, the checks keep their last states, and only `serfHealth` turns critical.
InstancePtr parse_copy(const NodeUpdate& node) {
  if (!node.is_readable) return nullptr;
  auto record = services::parse_service_record(node.data);
  if (!record || !record->agent) return nullptr;
  record->healthy = false;
  return make_instance(node, std::move(*record));
}

}  // namespace

InstancePtr Catalog::Directory::visible(const std::string& id) const {
  if (is_hidden) return nullptr;
  if (const auto found = instances.find(id); found != instances.end())
    return is_readable ? found->second : nullptr;
  const auto copy = copies.find(id);
  return copy != copies.end() && (is_readable || !exists) ? copy->second : nullptr;
}

std::vector<InstancePtr> Catalog::Directory::all_visible() const {
  std::vector<InstancePtr> all;
  if (is_hidden || (exists && !is_readable)) return all;
  auto copy = copies.begin();
  for (const auto& [id, instance] : instances) {
    for (; copy != copies.end() && copy->first <= id; ++copy) {
      if (copy->first != id) all.push_back(copy->second);
    }
    if (instance && is_readable) all.push_back(instance);
  }
  for (; copy != copies.end(); ++copy) all.push_back(copy->second);
  return all;
}

services::NameOwner Catalog::Group::owner() const {
  services::NameOwner found;
  for (const auto& [name, directory] : directories) {
    if (directory.reserved_at) found.add_reserved(name, *directory.reserved_at);
  }
  return found;
}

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
  return directory == group->second.directories.end() ? nullptr : directory->second.visible(id).get();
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
    const bool is_live = instance != nullptr && !instance->has_failed;
    index = std::max(index, is_live ? instance->modify_index : index_of(to_lower(service)));
  }
  return index;
}

std::vector<const Instance*> Catalog::instances_of_node(const std::string& name) const {
  std::vector<const Instance*> instances;
  if (const std::vector<std::string>* paths = listed_instances(find_node(name))) {
    for (const std::string& path : std::set<std::string>(paths->begin(), paths->end())) {
      const auto [service, id] = service_and_id(path);
      const Instance* instance = find(service, id);
      if (instance != nullptr && !instance->has_failed) instances.push_back(instance);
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

// A znode that is not visible counts too: its last change may have hidden it. If a service has only copies,
// the removal of its directory has changed the base.
void Catalog::load(const NodeUpdate& node, CatalogChanges& changes) {
  const std::string key = to_lower(node.service);
  groups_.try_emplace(key, Group{{}, node.is_copy ? index_of_unknown_ : least_loaded_index_});
  update(node, changes);
  const auto& directories = groups_.try_emplace(key, Group{{}, index_of_unknown_}).first->second.directories;
  const auto directory = directories.find(node.service);
  if (node.is_copy && directory != directories.end() && directory->second.instances.contains(node.id)) return;
  raise(key, node.zxid, Scope::registration);
}

void Catalog::update(const NodeUpdate& node, CatalogChanges& changes) {
  if (node.service.empty()) return update_base(node);
  if (node.id.empty()) return update_directory(to_lower(node.service), node, changes);
  update_instance(to_lower(node.service), node, changes);
}

void Catalog::update_base(const NodeUpdate& node) {
  const bool is_readable = node.is_readable || !node.exists;
  if (std::exchange(is_base_readable_, is_readable) == is_readable) return;
  for (const auto& [key, group] : groups_) {
    for (const auto& [name, directory] : group.directories) {
      if (!directory.all_visible().empty()) raise(key, node.zxid, Scope::directory);
    }
  }
}

Catalog::Directory& Catalog::directory_of(const std::string& key, const std::string& name) {
  Group& group = groups_.try_emplace(key, Group{{}, index_of_unknown_}).first->second;
  const auto [entry, is_new] = group.directories.try_emplace(name);
  if (is_new) entry->second.is_hidden = group.owner().hides(name);
  return entry->second;
}

bool Catalog::hide_other_spellings(Group& group, CatalogChanges& changes) {
  const services::NameOwner owner = group.owner();
  bool has_effect = false;
  for (auto& [name, directory] : group.directories) {
    const bool is_hidden = owner.hides(name);
    const bool was_reported = std::exchange(directory.is_reported, is_hidden && directory.is_readable);
    if (directory.is_reported && !was_reported)
      changes.skipped.push_back({name, "", "the service " + owner.directory() + " has reserved this name"});
    if (directory.is_hidden == is_hidden) continue;
    const bool was_empty = directory.all_visible().empty();
    directory.is_hidden = is_hidden;
    has_effect |= was_empty != directory.all_visible().empty();
  }
  return has_effect;
}

void Catalog::update_directory(const std::string& key, const NodeUpdate& node, CatalogChanges& changes) {
  if (node.is_copy) {
    if (node.exists && groups_.contains(key) && node.zxid > index_of(key))
      raise(key, node.zxid, Scope::registration);
    return;
  }
  Directory& directory = directory_of(key, node.service);
  const bool was_empty = directory.all_visible().empty();
  directory.exists = node.exists;
  directory.is_readable = node.is_readable;
  directory.reserved_at.reset();
  if (node.is_readable && node.is_reserved) directory.reserved_at = node.created_zxid;
  if (!node.exists) {
    counts_.skipped -= std::exchange(directory.skipped, {}).size();
    directory.instances.clear();
  }
  const bool changes_others = hide_other_spellings(groups_.at(key), changes);
  if (is_base_readable_ && (changes_others || was_empty != directory.all_visible().empty()))
    raise(key, node.zxid, Scope::directory);
  drop_if_unused(key, node.service);
}

void Catalog::drop_if_unused(const std::string& key, const std::string& name) {
  Group& group = groups_.at(key);
  const Directory& directory = group.directories.at(name);
  if (directory.exists || !directory.instances.empty() || !directory.copies.empty()) return;
  group.directories.erase(name);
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
  const InstancePtr old = directory.visible(node.id);
  InstancePtr parsed = node.is_copy ? parse_copy(node) : parse(node, directory, changes);
  std::map<std::string, InstancePtr>& instances = node.is_copy ? directory.copies : directory.instances;
  if (node.is_copy ? !parsed : !node.exists) {
    instances.erase(node.id);
  } else if (InstancePtr& kept = instances[node.id]; !kept || !parsed || kept->record != parsed->record) {
    kept = std::move(parsed);
  }
  if (const InstancePtr now = directory.visible(node.id); now != old && is_base_readable_) {
    const bool is_health =
        old && now && old->has_failed == now->has_failed && differs_in_health_only(old->record, now->record);
    raise(key, node.zxid, is_health ? Scope::health : Scope::registration);
  }
  if (node.is_copy) drop_if_unused(key, node.service);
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
  return make_instance(node, std::move(*record));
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
    for (InstancePtr& instance : directory.all_visible()) {
      tags.insert(instance->record.tags.begin(), instance->record.tags.end());
      service.instances.push_back(std::move(instance));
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
