#include "server/store/directory/temporary_files.h"

#include <optional>
#include <string>
#include <vector>

#include "server/store/checkpoint/table_set.h"
#include "server/store/directory/durable_file.h"
#include "server/store/log/end_record.h"
#include "server/store/log/live_segments.h"
#include "server/store/log/used_segments.h"
#include "server/store/log/wal_renewal.h"
#include "server/store/log/wal_segment.h"

namespace paddock::store {
namespace {

Status remove_unneeded_segments(Env& env, const std::string& directory) {
  // No file has this size, so none is kept.
  if (Status done = UsedSegments(env, directory, UINT64_MAX).recover(); !done.ok()) return done;
  const auto names = env.list(directory);
  if (!names.ok()) return names.fault();
  std::vector<std::string> segments;
  std::vector<std::string> obsolete;
  for (const std::string& name : *names) {
    const std::string path = fmt::format("{}/{}", directory, name);
    if (segment_index(name)) segments.push_back(path);
    if (name.ends_with(kUnfinishedSegment) && name != kEndRecordName) obsolete.push_back(path);
  }
  const auto recorded = read_end_record(env, directory);
  if (!recorded.ok()) return recorded.fault();
  if (const std::optional<LogExtent>& extent = *recorded) {
    const auto live = find_live_segments(env, segments, *extent, std::nullopt);
    segments.resize(live.ok() ? live->begin : 0);
    obsolete.insert(obsolete.end(), segments.begin(), segments.end());
  }
  return remove_files(env, obsolete);
}

Status remove_unlisted_tables(Env& env, const std::string& directory) {
  const auto unlisted = unlisted_tables(env, directory);
  if (!unlisted.ok()) return ok_status();
  // The manifest that is visible may not be the durable one yet.
  const Status synced = env.sync_directory(directory);
  return synced.ok() ? remove_files(env, *unlisted) : synced;
}

}  // namespace

Status remove_temporary_files(Env& env, const StoreDirectories& directories, const Base& base) {
  Status done = env.sync_directory(directories.data);  // likewise for BASE
  if (done.ok()) done = remove_other_bases(env, directories, base);
  if (done.ok()) done = remove_unneeded_segments(env, wal_directory(directories, base.number));
  if (!done.ok() || !base.has_checkpoint) return done;
  return remove_unlisted_tables(env, checkpoint_directory(directories, base.number));
}

}  // namespace paddock::store
