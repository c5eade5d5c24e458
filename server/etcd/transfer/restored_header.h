// The header of etcd's keyspace after a restore or a forced recovery. Both discard acknowledged writes, but
// revisions must not go back. Like `etcdutl snapshot restore --bump-revision --mark-compacted`, they move the
// revision above all that clients may have seen and compact there, so that every watcher reads the keys
// again. All functions are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "server/etcd/layout.h"
#include "znode/state.h"

namespace paddock::etcd {

// After the loss of disks nobody knows how many revisions followed. Kubernetes' manual advises this number.
inline constexpr int64_t kRestoreRevisionBump = 1'000'000'000;
// More than an ensemble writes. A later restore of the same backup therefore passes the earlier restore and
// all writes after it.
inline constexpr int64_t kRevisionsPerMsOfAge = 100;

struct RevisionBump {
  int64_t age_ms = 0;  // of the backup; 0 for a forced recovery
  int64_t extra = 0;   // --bump-revision
};

// The revision of a keyspace that was saved at `saved`, if clients are known to have seen `seen`. It never
// exceeds kMaxRevision. Apart from `extra`, the bump takes at most half of the revisions that are left, so
// that neither a wrong clock nor a high revision prevents a recovery. Any `bump` is accepted.
int64_t raised_revision(int64_t saved, int64_t seen, const RevisionBump& bump);
// Fails if bump.extra would leave fewer than a billion revisions.
Status check_bump(int64_t saved, int64_t seen, const RevisionBump& bump);

// The data for the reserved root when `wanted` replaces `live`. Nothing if the restore is to copy that node
// as it is: neither tree has a keyspace, or the wanted node is not one that this version can read.
std::optional<std::string> restored_header(const znode::State& wanted, const znode::State& live,
                                           const RevisionBump& bump, const LockDelay& delay = {});

// The header with which `state` continues. A state without a keyspace gets one only if `seen` or bump.extra
// is positive. Nothing if it is to stay as it is. Fails as check_bump() does, and for an unreadable header.
Result<std::optional<Header>> recovered_header(const znode::State& state, int64_t seen,
                                               const RevisionBump& bump);

}  // namespace paddock::etcd
