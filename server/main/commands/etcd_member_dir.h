// EtcdMemberDir: reads DATA_DIR/member, carries out the decision of etcd_entry::member_action(), and writes
// the files that tie `member` to the data. docs/internals/disk.md lists them.
//
// Invariants
// 1. Data is only renamed. A start first completes the renames that a crash has interrupted.
// 2. etcd-entry/member-id is written after `member` is durable, so no crash passes for a removal.
// 3. etcd and etcdutl reject the files in `member`. Release 0.2.0 takes them for a restore that it has
//    already converted, and starts.
//
// Threads: the main thread. All functions block.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/member_rule.h"
#include "server/recovery/context.h"

namespace paddock {

// The name in member/snap under which the database of a converted restore is kept.
inline constexpr const char* kRestoredDatabase = "db.restored";

class EtcdMemberDir {
 public:
  // Brings data back if `member` asks for that. Fails if `member` is incomplete or a copy.
  // Requires: no server uses the directories, and `place.log_dir` is not empty.
  static Result<EtcdMemberDir> open(const store::DataDirs& place, std::vector<std::string>& notices);

  const store::DataDirs& place() const { return place_; }
  etcd_entry::MemberAction action() const { return action_; }
  bool has_stamp() const { return !found_.member.id.empty(); }
  // Whether the last start had the data with which this one will run, as far as the stamps show.
  bool keeps_store() const;

  // Sets aside what belonged to a removed `member`. Call it before the new configuration is written.
  Status apply_removal(std::vector<std::string>& notices) const;
  // Moves the data and its configuration to DATA_DIR/paddock-N, which `paddock histories` lists. Returns that
  // path, or "" if there was nothing to keep.
  Result<std::string> set_aside() const;

  // Creates or completes `member`, and stamps it. Requires: the store is open.
  Status stamp();
  // Stamps it again after the last write, unless it was moved or replaced while the server ran.
  Status stamp_at_stop();

  // The end of an error message: the way to start with the data that is there.
  std::string how_to_continue() const;

 private:
  explicit EtcdMemberDir(store::DataDirs place) : place_(std::move(place)) {}

  std::string path(const std::string& name) const { return place_.data_dir + "/" + name; }
  Status inspect();
  std::string unused_name() const;
  Status move_store(const std::string& name) const;
  Status move_configuration(const std::string& name) const;
  Status finish_return() const;
  Status keep_restored_database() const;

  store::DataDirs place_;
  etcd_entry::MemberFindings found_;
  etcd_entry::MemberAction action_ = etcd_entry::MemberAction::keep;
  std::string aside_name_;     // the directory of found_.aside
  std::string database_file_;  // the identity of the file that stamp() wrote
};

}  // namespace paddock
