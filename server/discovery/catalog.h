// Catalog: the services that an anonymous client may see, kept up to date from the updates of a Feed. An
// update parses one znode. A batch rebuilds the instance lists of the services that it has changed.
//
// An index is a zxid, and is at least 1. It has the same meaning on every server: the result has not changed
// since that transaction. A running server knows the exact transaction. After a snapshot it knows only the
// stats, and may report a later one.
//
// Owner: the discovery service. One thread. Pure.
//
// Invariants
// 1. An instance is visible if it is well-formed, and it, its directory and the base are readable. The same
// holds for a node, except that the base may be missing.
// 2. Every visible change raises the index of its service and index_of_all(). Nothing lowers an index, except
//    a snapshot of different data with a lower zxid.
// 3. The indexes do not depend on how the updates are divided into batches.
// 4. An agent's copy (catalog_paths.h) is visible only while its original does not exist, and is never
//    healthy. An ACL of the original's directory or of the base hides it too.
// 5. A directory that has reserved its name hides the instances and copies of all other spellings
//    (protocol/services/name_owner.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/services/name_owner.h"
#include "server/discovery/service.h"
#include "server/discovery/updates.h"

namespace paddock::catalog {

struct SkippedInstance {
  std::string service;
  std::string id;  // empty: the whole directory
  std::string reason;
};

struct CatalogChanges {
  bool is_replaced = false;  // by a snapshot
  std::vector<ServiceChange> services;
  std::vector<SkippedInstance> skipped;  // newly malformed or hidden, or malformed for another reason
};

struct CatalogCounts {
  size_t services = 0;
  size_t passing = 0;
  size_t critical = 0;
  size_t skipped = 0;
};

class Catalog {
 public:
  // So many removed services keep their own index. Older ones share that of unknown services.
  static constexpr size_t kMaxRemovedServices = 4096;

  CatalogChanges apply(const UpdateBatch& batch);

  // False until the first snapshot.
  bool is_loaded() const { return is_loaded_; }
  // By the name of their directories, in lower case.
  const std::map<std::string, ServicePtr>& services() const { return services_; }
  // The znodes of the agents' nodes; null if there are none.
  const ServicePtr& nodes() const { return nodes_; }
  int64_t index_of(const std::string& key) const;
  // Covers a node's checks and instances. `name`: in lower case. A node without a running agent has
  // index_of_all().
  int64_t index_of_node(const std::string& name) const;
  // Null if no agent has registered this node, or it has left. `name`: in lower case.
  const Instance* find_node(const std::string& name) const;
  // Searches all services unless the node's znode lists its instances. `name`: in lower case.
  std::vector<const Instance*> instances_of_node(const std::string& name) const;
  int64_t index_of_all() const { return index_of_all_; }
  // Like index_of_all(), but a change of health alone does not raise it.
  int64_t index_of_registrations() const { return index_of_registrations_; }
  CatalogCounts counts() const { return counts_; }

 private:
  struct Directory {
    bool exists = false;  // otherwise it is kept for its copies
    bool is_readable = false;
    std::optional<int64_t> reserved_at;            // its czxid, if it is readable and reserved
    bool is_hidden = false;                        // by another spelling
    bool is_reported = false;                      // as hidden
    std::map<std::string, InstancePtr> instances;  // null: the znode is unreadable or malformed
    std::map<std::string, InstancePtr> copies;
    std::map<std::string, std::string> skipped;  // the reasons, by id

    // These two ignore the ACL of the base.
    InstancePtr visible(const std::string& id) const;
    std::vector<InstancePtr> all_visible() const;  // by id
  };
  // Everything that shares a name in lower case.
  struct Group {
    std::map<std::string, Directory> directories;
    int64_t index = 0;

    services::NameOwner owner() const;
  };
  enum class Scope { health, registration, directory };

  // Null unless it is visible.
  const Instance* find(const std::string& service, const std::string& id) const;
  void begin_snapshot(const NodeUpdate& base, int64_t zxid);
  void load(const NodeUpdate& node, CatalogChanges& changes);
  void update(const NodeUpdate& node, CatalogChanges& changes);
  void update_base(const NodeUpdate& node);
  void update_directory(const std::string& key, const NodeUpdate& node, CatalogChanges& changes);
  // Returns true if that hides or reveals an instance.
  static bool hide_other_spellings(Group& group, CatalogChanges& changes);
  void update_instance(const std::string& key, const NodeUpdate& node, CatalogChanges& changes);
  void drop_if_unused(const std::string& key, const std::string& name);
  // Null if the znode is missing, unreadable or malformed.
  InstancePtr parse(const NodeUpdate& node, Directory& directory, CatalogChanges& changes);
  Directory& directory_of(const std::string& key, const std::string& name);
  void raise(const std::string& key, int64_t zxid, Scope scope);
  void forget_removed_services();
  ServicePtr build(const std::string& key) const;
  void publish(CatalogChanges& changes);

  bool is_loaded_ = false;
  bool is_base_readable_ = false;
  std::map<std::string, Group> groups_;
  std::deque<std::string> removed_;  // keys whose last directory was removed, oldest first
  std::set<std::string> changed_;    // keys to publish
  std::map<std::string, ServicePtr> services_;
  ServicePtr nodes_;
  int64_t least_loaded_index_ = 1;
  int64_t last_acl_index_ = 1;  // when an ACL last hid or revealed a directory with instances
  int64_t index_of_unknown_ = 1;
  int64_t index_of_all_ = 1;
  int64_t index_of_registrations_ = 1;
  CatalogCounts counts_;
};

}  // namespace paddock::catalog
