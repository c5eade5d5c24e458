// The layout of releases up to 0.3.0, whose data is beside `member`: their rule, and the move of the data
// into `member`.
//
// Invariants
// 1. The stamp kLayoutId is durable before the first rename into `member`. Earlier releases refuse it, so
//    none sees a part of the data.
// 2. With that stamp, the move can be repeated after a crash. If an entry exists in both places, the one in
//    `member` applies, and the other is quarantined.
// 3. Between two file systems, a copy is durable under its final name before the original is removed.
//
// Threads: the main thread. All functions block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/member_layout.h"
#include "server/etcd_entry/member_rule.h"

namespace paddock {

// Completes a move that has begun. Returns whether the directory has the earlier layout after that.
// Requires: no server uses the directories.
Result<bool> find_earlier_layout(const etcd_entry::MemberLayout& layout, std::vector<std::string>& notices);

struct EarlierOutcome {
  etcd_entry::MemberAction action;  // not bring_back
  bool keeps_store = true;          // the last start had the data with which this one will run
};
// Applies etcd_entry::earlier_member_action(). It only completes and undoes quarantines, as release 0.3.0
// would, which can therefore still start. Fails if the data could not be moved.
Result<EarlierOutcome> apply_earlier_rule(const etcd_entry::MemberLayout& layout, const std::string& log_dir,
                                          std::vector<std::string>& notices);

// Release 0.2.0 left a restore in `member` after converting it, and recorded that. The first function reads
// no database. The second takes a hash of its content, and returns nothing if there is no record.
bool is_untouched_restore(const etcd_entry::MemberLayout& layout);
std::optional<bool> is_recorded_restore(const etcd_entry::MemberLayout& layout, const std::string& content);

// Requires: `member` has the stamp kLayoutId, or there is no store to move.
Status move_into_member(const etcd_entry::MemberLayout& layout, std::vector<std::string>& notices);

}  // namespace paddock
