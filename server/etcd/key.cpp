#include "server/etcd/key.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/etcd/codec.h"

namespace paddock::etcd {

KeyValue Version::decoded() const {
  KeyValue kv;
  PADDOCK_CHECK(decode(encoded(), kv) == Error::ok, "the version at {:#x} has changed", begin);
  return kv;
}

Version* Key::put_at(Position position) {
  return const_cast<Version*>(std::as_const(*this).put_at(position));
}

const Version* Key::last_older_before(Position position) const {
  if (!older_) return nullptr;
  const Version* first = older_->versions.data() + older_->first;
  const Version* end = older_->versions.data() + older_->versions.size();
  const Version* after =
      std::partition_point(first, end, [&](const Version& version) { return version.begin < position; });
  return after == first ? nullptr : after - 1;
}

void Key::push(const Version& version) {
  if (!older_) older_ = std::make_unique<Older>();
  older_->versions.push_back(std::exchange(newest_, version));
}

void Key::pop_newest() {
  newest_ = older_->versions.back();
  older_->versions.pop_back();
  if (older_->first == older_->versions.size()) older_.reset();
}

void Key::pop_oldest() {
  std::vector<Version>& versions = older_->versions;
  if (++older_->first == versions.size()) return older_.reset();
  if (older_->first * 2 < versions.size()) return;
  versions = std::vector<Version>(versions.begin() + static_cast<ptrdiff_t>(older_->first), versions.end());
  older_->first = 0;
}

}  // namespace paddock::etcd
