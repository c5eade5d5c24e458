// Forced recovery: changes the store of a stopped server so that it continues without the other voters.
//
// The raised revision is part of the log before the server can form a quorum by itself. So no server ever
// serves the old revision, whichever version it runs, and the other servers copy the new one with the rest.
// After a failure or a crash, each function can be repeated.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "server/recovery/context.h"
#include "server/zab/identity/lineage.h"

namespace paddock::recovery {

// Begins a much later epoch, of which this server is the only voter, and ends all ZooKeeper sessions in it.
// Its log then outranks those of the other survivors. Returns etcd's raised revision, if there is a keyspace.
// `extra_revisions`:
// --bump-revision. It locks the directories itself.
Result<std::optional<int64_t>> force_recovery(const Context& context, const store::DataDirs& place,
                                              int64_t extra_revisions);

// Raises the revision of the data in `store`, as etcd::recovered_header() describes, and
// makes its server the only one that has served it. Returns the new revision. Nothing: there is no keyspace,
// and the data is unchanged. It locks the directories itself.
Result<std::optional<int64_t>> raise_stored_revision(const Context& context, const store::DataDirs& place,
                                                     const store::StoreDirectories& store, int64_t seen,
                                                     int64_t extra);

// Rewrites the lineage of the current epoch. Requires: the caller has locked `directory`.
Status change_lineage(store::Env& env, const std::string& directory,
                      const std::function<void(zab::Lineage&)>& change);

}  // namespace paddock::recovery
