// RestoredDirectory: starts a member from a directory that `etcdutl snapshot restore` has written. Before the
// server opens, the snapshot is converted into Paddock's store, and a stamp then replaces its database.
//
// Invariants
// 1. The database is kept under another name. Paddock's previous data is quarantined, never deleted.
// 2. The cluster identity is a hash of the converted state and of etcd's cluster id. Members with the same
//    restore therefore hold one history, and any others are different clusters (rule "one lineage").
// 3. The stamp is written last, and no server starts before it. An interrupted conversion is repeated.
//
// Threads: the main thread, before the server starts. All functions block.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/etcd_snapshot/wal_reader.h"
#include "protocol/membership/membership.h"
#include "server/etcd_entry/flags.h"
#include "server/etcd_entry/start/etcd_member_dir.h"
#include "znode/state.h"

namespace paddock {

// Whether the store in `member` comes from a restore, and no leader has been elected since.
bool awaits_first_leader(const etcd_entry::MemberLayout& layout);

class RestoredDirectory {
 public:
  // Changes nothing. Fails if etcd has run in the directories, or if the snapshot is damaged.
  static Result<RestoredDirectory> inspect(const EtcdMemberDir& member);

  // Whether there is a restore that has not been converted yet.
  bool is_pending() const { return state_ != nullptr; }
  // Whether the present data has to make room for it. An interrupted attempt does not, so that a restart loop
  // does not fill the disk.
  bool replaces_data() const;
  // This member's name among several of a pending restore, or "".
  std::string listed_name() const;
  // As in etcd, the members of a pending restore replace the --initial-* flags.
  Status adjust(etcd_entry::Flags& flags, std::vector<std::string>& notices) const;

  // Writes the store of a pending restore. Requires: EtcdMemberDir::apply() has succeeded.
  Status convert(const zab::Membership& members, std::vector<std::string>& notices) const;

 private:
  explicit RestoredDirectory(EtcdMemberDir member) : member_(std::move(member)) {}

  Status read_wal(const std::string& directory);
  Status read_database();
  bool has_token(const std::string& server_dir) const;

  EtcdMemberDir member_;
  etcd_snapshot::WalSummary wal_;
  std::unique_ptr<znode::State> state_;
  uint64_t token_ = 0;
};

}  // namespace paddock
