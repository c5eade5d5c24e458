// Importer: the servers' side of `paddock etcd import` (protocol/etcd_snapshot/import_messages.h). The leader
// writes the records into a new generation of the keyspace, which no client sees. The commit is one
// transaction, which makes the header name that generation. A restore of the keyspace is staged in
// the same way (keyspace_restore.h).
//
// Owner: Service.
//
// Invariants
// 1. The commit of an import succeeds only if the leader has planned every record, and the planned keyspace
//    has no keys, users or roles.
// 2. One import or restore at a time: a new one replaces the one in progress.
// 3. The leader deletes every generation that is neither live nor being imported.
// 4. An import stores only what the store can load, whatever it is sent.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/etcd_snapshot/import_messages.h"
#include "server/etcd/auth/authentication.h"
#include "server/etcd/extension.h"
#include "server/etcd/transfer/keyspace_restore.h"

namespace paddock::etcd {

class Importer final : public Extension {
 public:
  // The reply is valid during the call.
  using Done = std::function<void(const etcd_snapshot::ImportReply&)>;

  // Both must outlive it.
  Importer(ExtensionHost& host, const Authentication& authentication)
      : host_(host), authentication_(authentication), restore_(host) {}

  // Executes a request on any server. The caller has checked the operator's permissions.
  void execute(const etcd_snapshot::ImportRequest& request, Done done);
  KeyspaceRestore& restore() { return restore_; }

  std::optional<Error> plan(uint8_t operation, const Identity& identity, std::string_view body,
                            Plan& plan) override;
  void plan_reset() override;
  void tick() override;
  void unloading() override { restore_.unloading(); }
  void loaded() override { restore_.loaded(); }

 private:
  // The import in progress, in the leader's memory.
  struct Staging {
    int64_t id = 0;
    int64_t generation = 0;
    Instant heard;
    int64_t records = 0;
    Position last_change = 0;
    BackupPuts puts{};  // of a restore
  };

  void report_status(const etcd_snapshot::Manifest& manifest, const Done& done) const;
  std::string obstacle(const etcd_snapshot::Manifest& manifest) const;

  Error plan_begin(int64_t id, Plan& plan);
  Error plan_records(const etcd_snapshot::ImportRequest& request, Plan& plan);
  Error plan_commit(const etcd_snapshot::Manifest& manifest, Plan& plan);
  Error plan_restore(std::string_view body, Plan& plan);
  Error commit_restore(Header header, const BackupPuts& puts, int64_t saved_revision, Plan& plan);

  void collect_garbage();
  Error plan_collection(Plan& plan);
  // A generation that is to be deleted, or kNoNode.
  znode::NodeIndex find_garbage(int64_t planned_generation) const;

  ExtensionHost& host_;
  const Authentication& authentication_;
  KeyspaceRestore restore_;
  std::optional<Staging> staging_;
  int64_t newest_generation_ = 0;  // that this leader has planned
  bool is_collecting_ = false;
};

class Service;
Importer& importer_of(const Service& service);

}  // namespace paddock::etcd
