#include "server/etcd/housekeeping.h"

#include <algorithm>
#include <array>
#include <optional>

#include "protocol/etcd/codec.h"
#include "server/etcd/cluster.h"
#include "server/etcd/planner.h"

namespace paddock::etcd {
namespace {

// A long lease gains at most this much when every server restarts.
constexpr int64_t kLeaseClockIntervalMs = 5'000;
constexpr size_t kMaxExpiriesInFlight = 256;
constexpr int64_t kMinCompactionIntervalMs = 1'000;
constexpr int64_t kMaxCompactionIntervalMs = 300'000;
// The time that watchers have to read a large deletion at the compaction revision.
constexpr int64_t kKeptDeletionMs = 2'000;
constexpr int64_t kQuotaRecoveredPercent = 80;
constexpr int64_t kMinQuotaAlarmMs = 1'000;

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
  if (listed == urls.end() && own_role(host_) == MemberRole::removed) return false;
  if (listed == urls.end() || listed->second != options.client_url || store_.header().cluster_id == 0)
    return true;
  const auto& all = store_.header().member_details;
  const auto details = all.find(server.self.value);
  if (details == all.end()) return !options.name.empty() || !options.further_client_urls.empty();
  return details->second.name != options.name ||
         details->second.further_client_urls != options.further_client_urls;
}

bool Housekeeping::wants_sweep() const {
  return sweep_ == 0 && !is_backing_off_ && leads() && !store_.holds().has_delayed() &&
         store_.index().sweep_state(store_.sweep_revision()) == Index::SweepState::has_garbage;
}

void Housekeeping::work() {
  if (wants_sweep()) sweep_ = submit(Operation::sweep);
  if (const std::optional<AlarmChange> due = due_alarm()) change_alarm(*due);
  if (is_backing_off_ || !wants_announce()) return;
  announce_ = submit(Operation::announce, encode(own_announcement(host_)));
}

void Housekeeping::request_ended(replica::Ticket ticket, ErrorCode code) {
  if (ticket == announce_ && code != ErrorCode::ok && code != kRefusalNotReady) is_refused_ = true;
  for (replica::Ticket* own : {&alarm_, &announce_, &sweep_, &clock_, &compaction_}) {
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
  release_deleted_keys();
  clear_quota_alarm();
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

// The sweep leaves the keys that were deleted at the compaction revision, because a watcher can ask for their
// events. Only a later compaction frees them. If nothing was written since, the leader adds an empty revision
// to compact at, so that no state is lost. Otherwise the state at the compaction revision is lost, so it acts
// only if space is short or the deleted keys outweigh the rest, and never passes a second large deletion.
void Housekeeping::release_deleted_keys() {
  const int64_t compacted = store_.header().compact_revision;
  const Instant now = host_.now().monotonic;
  if (std::exchange(seen_compaction_, compacted) != compacted) seen_compaction_since_ = now;
  if (!leads() || compaction_ != 0 || compacted == 0) return;
  const Index& index = store_.index();
  const int64_t limit = host_.options().max_kept_deletion_bytes;
  const int64_t kept = index.kept_bytes(compacted);
  if (kept <= limit) return;
  if (store_.revision() == compacted) {
    compaction_ = submit(Operation::empty_revision);
    return;
  }
  const bool is_urgent = kept > store_.memory_bytes() - kept ||
                         store_.header().has_alarm(AlarmType::no_space) || host_.replica().server().full_disk;
  if (now >= seen_compaction_since_.plus_ms(kKeptDeletionMs) &&
      (index.is_empty_revision(compacted + 1) || (is_urgent && index.kept_bytes(compacted + 1) <= limit))) {
    compaction_ = submit(Operation::auto_compact, encode_numbers(std::array{compacted + 1}));
  }
}

// --- Alarms

void Housekeeping::note_memory(MemoryUse memory) {
  memory_ = memory;
  is_near_memory_limit_ =
      memory.reaches(is_near_memory_limit_ ? memory_levels::kEtcdRecovered : memory_levels::kEtcdFull);
}

bool Housekeeping::is_voter(uint64_t member) const {
  const auto& members = host_.replica().membership().members;
  if (members.empty()) return member == member_id_of(host_.replica().server().self);
  return std::any_of(members.begin(), members.end(), [&](const auto& entry) {
    return member_id_of(entry.first) == member && !entry.second.observer;
  });
}

// The alarm of a voter that is down stays, because the voter must be able to load the keyspace again.
std::optional<Housekeeping::AlarmChange> Housekeeping::due_alarm() const {
  const std::vector<Alarm>& alarms = store_.header().alarms;
  if (alarms.empty() && !is_near_memory_limit_) return std::nullopt;
  const replica::ServerState& server = host_.replica().server();
  if (alarm_ != 0 || is_backing_off_ || !server.can_submit || !store_.is_ready() || !store_.has_root())
    return std::nullopt;
  const uint64_t self = member_id_of(server.self);
  bool raises = is_near_memory_limit_ && is_voter(self);
  for (const Alarm& alarm : alarms) {
    if (alarm.alarm != AlarmType::no_space) continue;
    const bool is_own = alarm.member_id == self;
    if (is_own && alarm.cause != AlarmCause::quota) raises = false;
    if (alarm.cause == AlarmCause::memory &&
        ((is_own && !is_near_memory_limit_) || (leads() && !is_voter(alarm.member_id)))) {
      return AlarmChange{alarm.member_id, AlarmCause::memory, false};
    }
  }
  if (raises) return AlarmChange{self, AlarmCause::memory, true};
  return std::nullopt;
}

void Housekeeping::change_alarm(const AlarmChange& change) {
  const std::array<int64_t, 3> numbers{static_cast<int64_t>(change.member),
                                       static_cast<int64_t>(change.cause), change.raises ? 1 : 0};
  alarm_ = submit(Operation::own_alarm, encode_numbers(numbers));
}

// A single request can exceed the quota while the keyspace is far below it. The delay lets monitoring see
// that alarm, and keeps a client that repeats the request from flooding the log.
void Housekeeping::clear_quota_alarm() {
  const std::vector<Alarm>& alarms = store_.header().alarms;
  const auto raised = std::ranges::find(alarms, AlarmCause::quota, &Alarm::cause);
  const Instant now = host_.now().monotonic;
  if (raised == alarms.end()) last_without_quota_alarm_ = now;
  if (raised == alarms.end() || !leads() || alarm_ != 0) return;
  if (now < last_without_quota_alarm_.plus_ms(kMinQuotaAlarmMs)) return;
  const int64_t quota = host_.options().quota_bytes;
  if (quota <= 0 || store_.size_bytes() < quota / 100 * kQuotaRecoveredPercent)
    change_alarm({raised->member_id, AlarmCause::quota, false});
}

void Housekeeping::add_to(ServiceStats& stats) const {
  stats.memory = memory_;
  stats.is_near_memory_limit = is_near_memory_limit_;
  for (const Alarm& alarm : store_.header().alarms) {
    if (alarm.cause != AlarmCause::memory) continue;
    const bool is_zero = alarm.member_id == member_id_of(ServerId{0});
    stats.servers_near_memory_limit.push_back(is_zero ? 0 : static_cast<int64_t>(alarm.member_id));
  }
}

}  // namespace paddock::etcd
