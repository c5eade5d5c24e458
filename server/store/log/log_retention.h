// LogRetention is the log's part in a copy of a running server (docs/internals/disk.md). It keeps purged
// segments under their names, and leaves the evidence that exposes a copy that has missed something:
//
// * The floor is a zxid that every copy reaches, unless it took longer than its files were kept.
// * An empty file `<zxid>.next` announces a segment that begins after that zxid. It outlives the segment, so
//   a copy that has missed the segment shows that. It lies in the parent directory, which every copy lists
//   first, and which stays when a snapshot replaces the log.
//
// Owner: Wal, on its thread. Faults are fail-stop.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/copy/retention.h"
#include "server/store/env.h"
#include "server/store/log/used_segments.h"
#include "server/store/log/wal_segment.h"

namespace paddock::store {

// The zxids of the announcements in `directory`, ascending.
Result<std::vector<Zxid>> announced_segments(Env& env, const std::string& directory);

class LogRetention {
 public:
  // `directory`: for the announcements. Expired segments go to `used`, which must outlive it. `commit` is the
  // first floor.
  LogRetention(Env& env, std::string directory, std::shared_ptr<const Retention> retention,
               UsedSegments& used, Zxid commit)
      : env_(env),
        directory_(std::move(directory)),
        retention_(std::move(retention)),
        used_(used),
        floor_(commit) {}

  // Requires: the segment has its name and its header.
  Status announce(const Segment& segment);
  void supersede(const Segment& segment);
  // Whether expire() would do anything. `commit` is the log's commit point.
  bool is_due(Zxid commit) const;
  // Gives up the segments that are too old or too many, and raises the floor.
  Status expire(Zxid commit);
  // The segments that are kept now will be removed instead of reused, because an idle log frees its space.
  void reuse_none() { reuses_ = false; }
  // Gives up all segments.
  Status release();
  // Also removes the announcements, so that the directory holds nothing of this class.
  Status close();

  Zxid floor() const { return floor_; }
  uint64_t bytes() const { return superseded_.bytes(); }

 private:
  bool wants_sample(Retention::Time now, Zxid commit) const;
  Status retire(Retention::Time now, uint64_t room);
  Status keep_announcements(size_t count);

  Env& env_;
  const std::string directory_;
  const std::shared_ptr<const Retention> retention_;
  UsedSegments& used_;
  SupersededFiles superseded_;
  bool reuses_ = true;
  Zxid floor_;
  std::deque<std::pair<Retention::Time, Zxid>> samples_;  // commit points that become the floor later
};

}  // namespace paddock::store
