// The files with which the etcd entry point marks its directories. All stamps have the syntax of release
// 0.3.0, and docs/internals/disk.md describes them.
//
// Invariants
// 1. etcd and etcdutl reject our files in `member`, and so do earlier releases unless the stamp is theirs.
// 2. Each start gives a store and its separate log a new common id. At every step the store accepts the id
//    that the log has, so only copies from different starts are no pair.
//
// Threads: the main thread. All functions block.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/member_layout.h"
#include "server/etcd_entry/member_rule.h"
#include "server/store/directory/layout.h"

namespace paddock {

// The id in member/snap/db. No data of release 0.3.0 has it, so that release takes `member` for a copy.
inline constexpr const char* kLayoutId = "layout-2";

// The id is empty if the file is missing or no stamp.
etcd_entry::MemberStamp stamp_in(const std::string& path);
etcd_entry::MemberStamp stamp_of_store(const std::string& store);
std::string stamp_line(const etcd_entry::MemberStamp& stamp);

// The paths of etcd's log files, or of our placeholder.
std::vector<std::string> wal_files_in(const std::string& directory);

// Fails if a file is unreadable, which must not count as removed, or if a later release wrote the layout.
Result<etcd_entry::MemberFindings> inspect_member(const etcd_entry::MemberLayout& layout);

// Completes snap and wal in `member`, with kLayoutId. The database of a restore is kept under another name.
Status stamp_member(const etcd_entry::MemberLayout& layout);

// Requires: the store is open.
Status stamp_store(const etcd_entry::MemberLayout& layout, const store::DataDirs& place);
// Whether the log in `place.log_dir` last ran with the store in `place.data_dir`, as far as the stamps show.
bool is_pair(const store::DataDirs& place);
// Whether `place.log_dir` holds a log, and it is another one.
bool has_foreign_log(const store::DataDirs& place);
// Whether `place.log_dir` holds a used log whose store is missing, and was not visibly removed.
bool lacks_data_disk(const etcd_entry::MemberLayout& layout, const store::DataDirs& place);
// The path of the store's own log if it is in quarantine, or "".
std::string returning_log(const store::DataDirs& place);

}  // namespace paddock
