#include "server/etcd/housekeeping.h"

#include <algorithm>
#include <array>
#include <optional>

#include "protocol/etcd/codec.h"

namespace paddock::etcd {
namespace {

// A long lease gains at most this much when every server restarts.
constexpr int64_t kLeaseClockIntervalMs = 5'000;
constexpr size_t kMaxExpiriesInFlight = 256;
constexpr int64_t kMinCompactionIntervalMs = 1'000;
constexpr int64_t kMaxCompactionIntervalMs = 300'000;

}  // namespace

replica::Ticket Housekeeping::submit(Operation operation, std::string_view body) {
  return host_.replica().submit(encode_proposal(operation, {}, body), replica::OnFailover::drop);
}

bool Housekeeping::leads() const {
  return store_.is_ready() && host_.replica().server().is_leader;
}

void Housekeeping::state_changed() {
  is_backing_off_ = is_refused_ = false;
  if (!leads()) {
    store_.leases().stop_leading();
    expiry_round_ = 0;
  } else if (!store_.leases().is_leading()) {
    store_.leases().start_leading(store_.header().lease_clock_ms);
  }
}

bool Housekeeping::wants_to_be_listed() const {
  const replica::ServerState& server = host_.replica().server();
  if (!store_.is_ready() || !server.can_submit || is_refused_) return false;
  const ServiceOptions& options = host_.options();
  if (!store_.has_root()) return options.enabled;
  const auto& urls = store_.header().client_urls;
  const auto listed = urls.find(server.self.value);
  if (!options.enabled || options.client_url.empty()) return listed != urls.end();
  return listed == urls.end() || listed->second != options.client_url || store_.header().cluster_id == 0;
}

bool Housekeeping::wants_sweep() const {
  return sweep_ == 0 && !is_backing_off_ && leads() &&
         store_.index().sweep_state(store_.header().compact_revision) == Index::SweepState::has_garbage;
}

void Housekeeping::work() {
  if (wants_sweep()) sweep_ = submit(Operation::sweep);
  if (is_backing_off_ || !wants_announce()) return;
  const ServiceOptions& options = host_.options();
  Member member{.id = static_cast<uint64_t>(host_.replica().server().self.value)};
  if (options.enabled && !options.client_url.empty()) member.client_urls = {options.client_url};
  announce_ = submit(Operation::announce, encode(member));
}

void Housekeeping::request_ended(replica::Ticket ticket, ErrorCode code) {
  if (ticket == announce_ && code != ErrorCode::ok && code != kRefusalNotReady) is_refused_ = true;
  for (replica::Ticket* own : {&announce_, &sweep_, &clock_, &compaction_}) {
    if (*own != ticket) continue;
    *own = 0;
    is_backing_off_ = is_backing_off_ || code != ErrorCode::ok;
  }
  if (expiries_.erase(ticket) == 0) return;
  is_expiry_paced_ = is_expiry_paced_ || code == kRefusalNotReady;
  if (expiries_.empty() && !is_expiry_paced_) check_leases();
}

void Housekeeping::tick() {
  is_backing_off_ = is_expiry_paced_ = false;
  if (!store_.is_ready() || !store_.has_root()) return;
  auto_compact();
  check_leases();
  const LeaseTable& leases = store_.leases();
  if (leads() && clock_ == 0 && leases.has_long() &&
      leases.lease_clock_ms() - store_.header().lease_clock_ms >= kLeaseClockIntervalMs) {
    clock_ = submit(Operation::record_clock);
  }
}

// A leader that has lost its quorum proposes no expiry, because its clients could not renew. If it were
// elected again, it would commit those proposals.
void Housekeeping::check_leases() {
  if (leads() && expiry_round_ == 0 && store_.leases().has_overdue()) {
    expiry_round_ = host_.replica().start_read_round();
  }
}

void Housekeeping::read_round_done(uint64_t round) {
  if (expiry_round_ == 0 || round < expiry_round_) return;
  expiry_round_ = 0;
  if (leads()) expire_overdue();
}

void Housekeeping::expire_overdue() {
  while (expiries_.size() < kMaxExpiriesInFlight) {
    const std::optional<int64_t> id = store_.leases().next_overdue();
    if (!id) return;
    expiries_.insert(submit(Operation::expire, encode_numbers(std::array{*id})));
  }
}

// Followers take samples too, so that a new leader need not wait for a whole retention period.
void Housekeeping::auto_compact() {
  const int64_t kept_ms = host_.options().auto_compaction_ms;
  const int64_t kept_revisions = host_.options().auto_compaction_revisions;
  const Instant now = host_.now().monotonic;
  if ((kept_ms <= 0 && kept_revisions <= 0) || now < next_compaction_) return;
  next_compaction_ =
      now.plus_ms(std::clamp(kept_ms / 10, kMinCompactionIntervalMs, kMaxCompactionIntervalMs));

  int64_t target = store_.revision() - std::max<int64_t>(kept_revisions, 0);
  if (kept_ms > 0) {
    const auto is_old = [&](size_t sample) { return now.ms() - revisions_[sample].first.ms() >= kept_ms; };
    revisions_.emplace_back(now, store_.revision());
    while (revisions_.size() > 1 && is_old(1)) revisions_.pop_front();
    target = std::min(target, is_old(0) ? revisions_.front().second : 0);
  }
  if (leads() && compaction_ == 0 && target > std::max<int64_t>(store_.header().compact_revision, 1)) {
    compaction_ = submit(Operation::auto_compact, encode_numbers(std::array{target}));
  }
}

}  // namespace paddock::etcd
