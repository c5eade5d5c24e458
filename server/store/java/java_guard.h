// What keeps Apache ZooKeeper from starting on data that is ours. It would find no version-2, begin with an
// empty tree, and clients would write into that.
//
// So version-2 holds files that Java takes for snapshots and cannot read: Apache ZooKeeper 3.4 to 3.9 logs
// their names and ends. Name and text say what to do. Neither this server nor an earlier version of it takes
// them for data.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/store/env.h"

namespace paddock::store {

// Whether a guard is there, and no snapshot: a Java server would not start, and has written nothing that
// counts.
Result<bool> is_guarded_against_java(Env& env, const std::string& version_2);
// Whether a guard is there, whatever lies beside it.
Result<bool> has_guard(Env& env, const std::string& version_2);
// Requires: no data of a Java server is there. Durable when it returns.
Status guard_against_java(Env& env, const std::string& version_2);
Status remove_guard(Env& env, const std::string& version_2);

}  // namespace paddock::store
