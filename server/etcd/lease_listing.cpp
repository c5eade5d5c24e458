#include "server/etcd/lease_listing.h"

#include <algorithm>
#include <functional>

#include "protocol/etcd/codec.h"
#include "server/etcd/fields.h"

namespace paddock::etcd {
namespace {

constexpr size_t kListingPieceBytes = size_t{256} << 10;
constexpr int64_t kUnitsPerListedLease = 6;
constexpr size_t kCopiedLeasesPerUnit = 4;

// Field numbers of etcd's responses.
constexpr uint32_t kLeasesField = 2;
constexpr uint32_t kLeaseKeysField = 5;

}  // namespace

// The keys of a lease are kept in no order, so this filters the whole tree. If `visit` returns false, the
// pass stops before that key.
template <class Visit>
bool LeaseListing::scan_keys(Budget& budget, Visit visit) {
  std::string_view next;
  const KeyRange rest{resume_.empty() ? kZeroByte : resume_, kZeroByte};
  store_.index().keys().for_each(rest, at_, false, [&](const Key& key) {
    if (!budget.is_spent()) {
      budget.spend();
      if (key.lease_at(at_) != lease_ || visit(key.name())) return true;
    }
    next = key.name();
    return false;
  });
  resume_ = next;
  return next.empty();
}

bool LeaseListing::measure_keys(Budget& budget) {
  return scan_keys(budget, [this](std::string_view name) {
    size_ += field_size(name.size());
    return true;
  });
}

bool LeaseListing::write_keys(size_t limit, Budget& budget) {
  return scan_keys(budget, [&](std::string_view name) {
    if (piece_.size() >= limit) return false;
    append_field(piece_, kLeaseKeysField, name);
    budget.spend();
    budget.spend_bytes(name.size());
    return true;
  });
}

bool LeaseListing::measure_leases(Budget& budget) {
  if (leases_.empty()) {
    const LeaseTable::Map& all = store_.leases().all();
    leases_.reserve(all.size());
    for (const auto& [id, lease] : all) leases_.emplace_back(lease.deadline_ms, id);
    budget.spend(static_cast<int64_t>(all.size() / kCopiedLeasesPerUnit));
  }
  for (; heap_size_ < leases_.size() && !budget.is_spent(); budget.spend()) {
    size_ += field_size(encoded_size(LeaseStatus{leases_[heap_size_++].second}));
    std::push_heap(leases_.data(), leases_.data() + heap_size_, std::greater<>());
  }
  return heap_size_ == leases_.size();
}

bool LeaseListing::write_leases(size_t limit, Budget& budget) {
  for (; heap_size_ > 0 && piece_.size() < limit && !budget.is_spent(); budget.spend(kUnitsPerListedLease)) {
    std::pop_heap(leases_.data(), leases_.data() + heap_size_, std::greater<>());
    append_field(piece_, kLeasesField, encode(LeaseStatus{leases_[--heap_size_].second}));
  }
  return heap_size_ == 0;
}

Response::Progress LeaseListing::send(Outbox& outbox, CallId call, Budget& budget) {
  if (!is_measured_) is_measured_ = lease_ == 0 ? measure_leases(budget) : measure_keys(budget);
  if (!is_measured_) return Response::Progress::more;
  const size_t limit = std::min(outbox.room(call), kListingPieceBytes);
  if (limit == 0) return Response::Progress::blocked;
  const bool is_complete = lease_ == 0 ? write_leases(limit, budget) : write_keys(limit, budget);
  if (!is_complete && piece_.size() < limit) return Response::Progress::more;
  std::string piece = std::exchange(piece_, {});
  if (is_complete && !has_begun_) {
    outbox.reply(call, std::move(piece));
    return Response::Progress::done;
  }
  if (!std::exchange(has_begun_, true)) {
    outbox.begin_message(call, size_, std::move(piece));
  } else if (!piece.empty()) {
    outbox.continue_message(call, std::move(piece));
  }
  if (is_complete) outbox.finish(call);
  return is_complete ? Response::Progress::done : Response::Progress::more;
}

}  // namespace paddock::etcd
