// Quarantines a member's data together with its myid and its cluster's configuration, under a name that
// `paddock histories` lists. It works in both layouts: `place.data_dir` is `member` or DATA_DIR.
//
// Invariant: data is only renamed, and finish_quarantine() completes what a crash has interrupted.
//
// Requires: no server uses the directories. Threads: the main thread. All functions block.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/member_layout.h"
#include "server/store/directory/layout.h"

namespace paddock {

// A name that no quarantine of this member has, in any of its directories.
std::string unused_quarantine_name(const etcd_entry::MemberLayout& layout, const std::string& log_dir);

// Returns the path of the quarantine, or "" if there was nothing to keep. A log of other data stays.
Result<std::string> quarantine_member(const etcd_entry::MemberLayout& layout, const store::DataDirs& place);
// Leaves the store and its log in place.
Status quarantine_configuration(const etcd_entry::MemberLayout& layout, const store::DataDirs& place);

// Also puts the configuration back in place if its data has returned, as by `paddock histories back`.
Status finish_quarantine(const etcd_entry::MemberLayout& layout, const store::DataDirs& place,
                         std::vector<std::string>& notices);

}  // namespace paddock
