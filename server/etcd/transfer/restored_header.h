// The header of etcd's keyspace after a restore of the whole tree. A restore goes back in time, but revisions
// must not. Like `etcdutl snapshot restore --bump-revision --mark-compacted`, it moves the revision above all
// that clients may have seen and compacts there, so that every watcher reads the keys again. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "znode/state.h"

namespace paddock::etcd {

// After the loss of all disks nobody knows how many revisions followed the backup. Kubernetes' manual advises
// this number.
inline constexpr int64_t kRestoreRevisionBump = 1'000'000'000;

// The data for the reserved root when `wanted` replaces `live`. Nothing if the restore is to copy that node
// as it is: neither tree has a keyspace, or the wanted node is not one that this version can read.
std::optional<std::string> restored_header(const znode::State& wanted, const znode::State& live);

}  // namespace paddock::etcd
