// RestoredDirectory: starts a member from a directory that `etcdutl snapshot restore` has written. Before the
// server opens, the snapshot is converted into Paddock's store. DATA_DIR/etcd-entry/restored records that.
//
// Invariants
// 1. etcd's files are only read here. Paddock's earlier data is set aside, never deleted.
// 2. The cluster identity is a hash of the converted state and of etcd's cluster id. Members with the same
//    restore therefore hold one history, and any others are different clusters (rule "one lineage").
// 3. The record is written last, and no server starts before it. An interrupted conversion is repeated.
// 4. A restore is converted once. Copying the whole data directory does not make it a new one.
//
// Threads: the main thread, before the server starts. All functions block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/etcd_snapshot/wal_reader.h"
#include "protocol/membership/membership.h"
#include "server/etcd_entry/flags.h"
#include "server/main/commands/etcd_member_dir.h"
#include "server/recovery/context.h"
#include "znode/state.h"

namespace paddock {

// A directory that cannot be listed counts as holding one.
bool has_wal_file(const std::string& directory);
// It survives a rename, chown and touch, but no copy.
std::string file_identity(const std::string& path);
// Records that the present member/snap/db needs no conversion. `content` identifies it, in one word.
Status record_as_converted(const std::string& data_dir, const std::string& content);

class RestoredDirectory {
 public:
  // Changes nothing. Fails if etcd has run in the directories, or if the snapshot is damaged.
  static Result<RestoredDirectory> inspect(const EtcdMemberDir& member);

  // Whether there is a restore that has not been converted yet.
  bool is_pending() const { return state_ != nullptr; }
  // Whether there is a restore, and no leader has been elected since.
  bool awaits_first_leader() const;
  // This member's name among several of a pending restore, or "".
  std::string listed_name() const;
  // As in etcd, the members of a pending restore replace the --initial-* flags. After the
  // conversion, a member that has lost its store must not form an empty cluster.
  Status adjust(etcd_entry::Flags& flags, std::vector<std::string>& notices) const;

  // If a restore is pending, sets the present data and configuration aside, and writes the store.
  // Requires: no server uses the directories.
  Status convert(const EtcdMemberDir& member, const zab::Membership& members,
                 std::vector<std::string>& notices) const;
  // Call it after the configuration is durable.
  Status record() const;

 private:
  struct Record {
    std::string database;   // the identity of the directory member/snap
    std::string modified;   // the modification time of member/snap/db
    std::string directory;  // the identity of etcd-entry
    std::string content;    // a hash of the snapshot's records, and etcd's cluster id
    friend bool operator==(const Record&, const Record&) = default;
  };

  explicit RestoredDirectory(store::DataDirs place) : place_(std::move(place)) {}

  Status read_wal(bool has_member);
  Status read_database();
  bool store_has_token() const;
  std::string entry_directory() const { return place_.data_dir + "/etcd-entry"; }

  store::DataDirs place_;
  std::optional<etcd_snapshot::WalSummary> wal_;  // nothing: there are no files of etcd
  Record recorded_;
  Record found_;
  std::unique_ptr<znode::State> state_;
  uint64_t token_ = 0;
};

}  // namespace paddock
