// The steps of an offline restore after the backup has been read: its state is prepared for a new ensemble,
// and then stored in the empty directories of one server.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/etcd/transfer/restored_header.h"
#include "server/recovery/context.h"
#include "znode/state.h"

namespace paddock::recovery {

// The highest positions that clients are known or assumed to have seen.
struct SeenByClients {
  Zxid zxid;
  int64_t revision = 0;  // 0: none
};

// Removes the sessions, ephemeral nodes and members, and raises the zxid and etcd's revision above `seen`.
// Returns the new revision, if there is a keyspace. A failure leaves `state` unchanged. Pure.
Result<std::optional<int64_t>> prepare_restore(znode::State& state, const SeenByClients& seen,
                                               const etcd::RevisionBump& bump, WallTime now);

// Stores `state` under a new cluster identity, as store::seed_directories() describes.
Status seed_server(const Context& context, const store::DataDirs& place, const znode::State& state,
                   bool is_isolated = false);

}  // namespace paddock::recovery
