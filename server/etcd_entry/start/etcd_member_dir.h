// EtcdMemberDir: finds a member's data, and puts it in place for a start. It carries out the decision of
// etcd_entry::member_action(), moves the data of earlier releases into `member`, and keeps a separate
// --wal-dir with its own data.
//
// Invariants
// 1. open() only completes renames that an earlier start has begun. Everything else waits for apply(), which
//    the caller calls after all checks have passed.
// 2. No data is deleted.
// 3. After apply(), --wal-dir holds the log that last ran with the store, or none. While the store's disk may
//    be missing, the log stays, and the server decides about it (store/directory/plan.h).
//
// Threads: the main thread. All functions block.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/member_layout.h"
#include "server/etcd_entry/member_rule.h"
#include "server/store/directory/layout.h"

namespace paddock {

class EtcdMemberDir {
 public:
  // An empty `log_dir` keeps the log with the data. Fails if a server uses the directories, or if `member` is
  // incomplete.
  static Result<EtcdMemberDir> open(const etcd_entry::MemberLayout& layout, const std::string& log_dir,
                                    std::vector<std::string>& notices);

  const etcd_entry::MemberLayout& layout() const { return layout_; }
  // The directories of the data before apply(), and after it.
  store::DataDirs current() const { return {is_earlier_ ? layout_.data_dir : layout_.member(), log_dir_}; }
  store::DataDirs target() const { return {layout_.member(), log_dir_}; }

  // The remaining accessors describe the state before apply().
  etcd_entry::MemberAction action() const { return action_; }
  bool has_earlier_layout() const { return is_earlier_; }
  // Whether snap or wal has files. If they are no new restore, they show that there has been a store.
  bool has_member_files() const;
  bool has_store() const;
  // Whether the last start had the data with which this one will run, as far as the stamps show.
  bool keeps_store() const { return keeps_store_; }
  // Whether --wal-dir shows that there is a store, whose disk may not be mounted yet.
  bool lacks_disk() const { return lacks_disk_; }
  // Whether apply() has to quarantine the log in --wal-dir, or to bring one back.
  bool exchanges_log() const;
  bool moves_data() const {
    return is_earlier_ || action_ != etcd_entry::MemberAction::keep || exchanges_log();
  }

  // For a member with data that cannot copy a leader's. Fails if --wal-dir holds only the log of other data.
  Status expect_own_log() const;
  // `is_replaced`: a restore is about to replace the data, which is therefore quarantined.
  Status apply(bool is_replaced, std::vector<std::string>& notices) const;

  // Shell commands for error messages. They delete nothing.
  std::string command_to_continue() const;
  std::string command_to_start_empty() const;

 private:
  EtcdMemberDir(etcd_entry::MemberLayout layout, std::string log_dir)
      : layout_(std::move(layout)), log_dir_(std::move(log_dir)) {}

  Status decide(std::vector<std::string>& notices);
  Fault refusal() const;
  Status exchange_log(std::vector<std::string>& notices) const;

  etcd_entry::MemberLayout layout_;
  std::string log_dir_;
  etcd_entry::MemberAction action_ = etcd_entry::MemberAction::keep;
  bool is_earlier_ = false;
  bool keeps_store_ = false;
  bool lacks_disk_ = false;
};

}  // namespace paddock
