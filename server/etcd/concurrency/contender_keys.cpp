#include "server/etcd/concurrency/contender_keys.h"

#include <fmt/format.h>

#include <utility>

namespace paddock::etcd {

ContenderKeys::ContenderKeys(std::string_view name)
    : prefix_(std::string(name) + '/'), end_(std::string(name) + static_cast<char>('/' + 1)) {}

std::string ContenderKeys::key_of(int64_t lease) const {
  return prefix_ + fmt::format("{:x}", lease);
}

RangeRequest ContenderKeys::first() const {
  return {.key = prefix_,
          .range_end = end_,
          .limit = 1,
          .sort_order = SortOrder::ascend,
          .sort_target = SortTarget::create};
}

RangeRequest ContenderKeys::last_before(int64_t create_revision) const {
  RangeRequest range = first();
  range.sort_order = SortOrder::descend;
  range.keys_only = true;
  range.max_create_revision = create_revision - 1;
  return range;
}

bool is_contender_key(std::string_view key, int64_t lease) {
  return key.ends_with(fmt::format("/{:x}", lease));
}

const Version* find_applied(const Store& store, std::string_view key) {
  return store.index().get(key, store.position());
}

Outcome as_concurrency_error(Outcome inner) {
  if (inner.error == Error::ok || code_of(inner.error) == GrpcCode::unavailable) return inner;
  if (inner.message.empty()) inner.message = text_of(inner.error);
  inner.error = Error::election_not_leader;
  return inner;
}

}  // namespace paddock::etcd
