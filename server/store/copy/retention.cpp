#include "server/store/copy/retention.h"

namespace paddock::store {
namespace {

// Files expire in batches, because cp and rsync report an error if a file vanishes while they run. The
// last batch of an idle server has nothing to wait for.
constexpr std::chrono::minutes kBatchAge = Retention::kDuration * 3 / 2;

}  // namespace

void SupersededFiles::add(Entry file) {
  bytes_ += file.bytes;
  files_.push_back(std::move(file));
}

bool SupersededFiles::has_expired(Retention::Time now, uint64_t room) const {
  if (files_.empty()) return false;
  const Retention::Time oldest = files_.front().since;
  return room == 0 || bytes_ > room || oldest <= expired_through_ || now - oldest >= kBatchAge ||
         now - files_.back().since > Retention::kDuration;
}

std::optional<SupersededFiles::Entry> SupersededFiles::take_expired(Retention::Time now, uint64_t room) {
  if (!has_expired(now, room)) return std::nullopt;
  Entry file = std::move(files_.front());
  files_.pop_front();
  bytes_ -= file.bytes;
  if (now - file.since >= kBatchAge) expired_through_ = now - Retention::kDuration;
  return file;
}

}  // namespace paddock::store
