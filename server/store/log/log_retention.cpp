#include "server/store/log/log_retention.h"

#include <algorithm>
#include <charconv>

#include "server/store/directory/layout.h"

namespace paddock::store {
namespace {

constexpr size_t kMostAnnouncements = 64;
constexpr std::chrono::seconds kFloorSampleInterval{30};

}  // namespace

Result<std::vector<Zxid>> announced_segments(Env& env, const std::string& directory) {
  const auto names = env.list(directory);
  if (!names.ok()) return names.fault();
  std::vector<Zxid> zxids;
  for (const std::string& name : *names) {
    int64_t zxid = 0;
    const auto parsed = std::from_chars(name.data(), name.data() + name.size(), zxid, 16);
    if (parsed.ec == std::errc() && name == announcement_name(zxid)) zxids.push_back(Zxid{zxid});
  }
  return zxids;
}

// It needs no sync, because it matters only while this process runs.
Status LogRetention::announce(const Segment& segment) {
  const auto file =
      env_.open(directory_ + "/" + announcement_name(segment.header.base.value), Env::Open::create);
  return file.ok() ? keep_announcements(kMostAnnouncements) : file.fault();
}

Status LogRetention::keep_announcements(size_t count) {
  const auto zxids = announced_segments(env_, directory_);
  if (!zxids.ok()) return zxids.fault();
  for (size_t oldest = 0; oldest + count < zxids->size(); ++oldest) {
    if (Status done = env_.remove(directory_ + "/" + announcement_name((*zxids)[oldest].value)); !done.ok())
      return done;
  }
  return ok_status();
}

void LogRetention::supersede(const Segment& segment) {
  reuses_ = true;
  superseded_.add({segment.path, segment.size, retention_->now(), segment.end.zxid});
}

bool LogRetention::wants_sample(Retention::Time now, Zxid commit) const {
  if (samples_.empty()) return commit > floor_;
  return commit > samples_.back().second && now - samples_.back().first >= kFloorSampleInterval;
}

bool LogRetention::is_due(Zxid commit) const {
  const Retention::Time now = retention_->now();
  return superseded_.has_expired(now, std::min(retention_->room(now), Retention::kLogBytes)) ||
         wants_sample(now, commit) ||
         (!samples_.empty() && now - samples_.front().first > Retention::kDuration);
}

Status LogRetention::expire(Zxid commit) {
  const Retention::Time now = retention_->now();
  if (wants_sample(now, commit)) samples_.emplace_back(now, commit);
  for (; !samples_.empty() && now - samples_.front().first > Retention::kDuration; samples_.pop_front())
    floor_ = std::max(floor_, samples_.front().second);
  return retire(now, retention_->room(now));
}

Status LogRetention::retire(Retention::Time now, uint64_t room) {
  while (const auto file = superseded_.take_expired(now, std::min(room, Retention::kLogBytes))) {
    floor_ = std::max(floor_, file->last);
    Status done = used_.retire(file->path, file->bytes);
    // An idle log would never reuse the segments of a burst, and a full disk needs their space.
    const uint64_t reusable = std::max(superseded_.empty() ? 0 : room, 2 * file->bytes);
    if (done.ok()) done = used_.shrink_to(reuses_ ? reusable : 0);
    if (!done.ok()) return done;
  }
  return ok_status();
}

Status LogRetention::release() {
  return retire(retention_->now(), 0);
}

Status LogRetention::close() {
  const Status released = release();
  return released.ok() ? keep_announcements(0) : released;
}

}  // namespace paddock::store
