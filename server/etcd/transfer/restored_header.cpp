#include "server/etcd/transfer/restored_header.h"

#include <algorithm>

#include "znode/reserved.h"

namespace paddock::etcd {
namespace {

// Ten years take less than a quarter of all revisions. A higher age comes from a clock that was not set.
constexpr int64_t kMaxBackupAgeMs = int64_t{10} * 365 * 24 * 3600 * 1000;

}  // namespace

int64_t raised_revision(int64_t saved, int64_t seen, const RevisionBump& bump) {
  const int64_t wanted =
      kRestoreRevisionBump + kRevisionsPerMsOfAge * std::clamp<int64_t>(bump.age_ms, 0, kMaxBackupAgeMs);
  // A watcher that has seen everything resumes at seen + 1, and must be below the compaction revision.
  const int64_t revision =
      std::max(std::max(saved, seen) + 2, saved + std::min(wanted, (kMaxRevision - saved) / 2));
  return std::min(revision + std::clamp<int64_t>(bump.extra, 0, kMaxRevision), kMaxRevision);
}

Status check_bump(int64_t saved, int64_t seen, const RevisionBump& bump) {
  const int64_t room =
      std::max<int64_t>(0, kMaxRevision - kRestoreRevisionBump - raised_revision(saved, seen, {bump.age_ms}));
  if (bump.extra <= room) return ok_status();
  return make_fault(
      "etcd's revisions end at 2^47, so the revision cannot be raised by {} more; the limit is {}",
      bump.extra, room);
}

std::optional<std::string> restored_header(const znode::State& wanted, const znode::State& live,
                                           const RevisionBump& bump, const LockDelay& delay) {
  const std::optional<Header> saved = read_header(wanted);
  const std::optional<Header> present = read_header(live);
  if (!saved && (!present || wanted.tree().find(znode::kReservedRoot) != znode::kNoNode)) return std::nullopt;

  Header header = saved ? *saved : *present;
  // These describe the ensemble, which keeps its members.
  if (present) header.cluster_id = present->cluster_id;
  header.client_urls = present.value_or(Header{}).client_urls;
  header.member_details = present.value_or(Header{}).member_details;
  header.roster = present.value_or(Header{}).roster;
  header.alarms.clear();
  header.lock_delay = delay.length_ms > 0 || !present ? delay : present->lock_delay;
  header.revision_floor = header.compact_revision =
      raised_revision(current_revision(wanted), current_revision(live), bump);
  return encode_header(header);
}

Result<std::optional<Header>> recovered_header(const znode::State& state, int64_t seen,
                                               const RevisionBump& bump) {
  std::optional<Header> header = read_header(state);
  if (!header) {
    if (znode::find_reserved_root(state.tree(), state.acls()) != znode::kNoNode) {
      return make_fault(
          "etcd's revision cannot be raised: the znode {} is malformed or was written by a later version of "
          "Paddock",
          znode::kReservedRoot);
    }
    const bool is_taken = state.tree().find(znode::kReservedRoot) != znode::kNoNode;
    if (is_taken || (seen <= 0 && bump.extra <= 0)) return header;
    header.emplace();
  }
  const int64_t saved = current_revision(state);
  if (const Status fits = check_bump(saved, seen, bump); !fits) return fits.fault();
  // The next leader removes the earlier members that are not in its configuration.
  Roster& roster = header->roster;
  for (const auto& entry : header->client_urls) roster.leaving.insert(ServerId{entry.first});
  for (const auto& entry : roster.joining) roster.leaving.insert(entry.first);
  roster.leaving.insert(roster.supporting.begin(), roster.supporting.end());
  roster.joining.clear();
  roster.supporting.clear();
  header->revision_floor = header->compact_revision = raised_revision(saved, seen, bump);
  return header;
}

}  // namespace paddock::etcd
