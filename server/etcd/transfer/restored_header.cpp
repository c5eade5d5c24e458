#include "server/etcd/transfer/restored_header.h"

#include <algorithm>

#include "server/etcd/layout.h"
#include "znode/reserved.h"

namespace paddock::etcd {

std::optional<std::string> restored_header(const znode::State& wanted, const znode::State& live) {
  const std::optional<Header> saved = read_header(wanted);
  const std::optional<Header> present = read_header(live);
  if (!saved && (!present || wanted.tree().find(znode::kReservedRoot) != znode::kNoNode)) return std::nullopt;

  Header header = saved ? *saved : *present;
  // These describe the ensemble, which keeps its members.
  if (present) header.cluster_id = present->cluster_id;
  header.client_urls = present.value_or(Header{}).client_urls;
  header.alarms.clear();

  const int64_t seen = current_revision(live);
  if (!saved && seen == 1) return encode_header(header);
  // A watcher that has seen everything resumes at seen + 1, and must be below the compaction revision.
  const int64_t revision = std::max(seen + 2, saved ? current_revision(wanted) + kRestoreRevisionBump : 0);
  header.revision_floor = header.compact_revision = std::min(revision, kMaxRevision);
  return encode_header(header);
}

}  // namespace paddock::etcd
