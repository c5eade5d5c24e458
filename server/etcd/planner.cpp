#include "server/etcd/planner.h"

#include <algorithm>
#include <map>
#include <optional>

#include "protocol/etcd/codec.h"
#include "server/etcd/concurrency/contender_keys.h"
#include "server/etcd/evaluate.h"

namespace paddock::etcd {
namespace {

constexpr size_t kMaxSweepBytes = size_t{256} << 10;
constexpr size_t kSweepChangeBytes = 80;
// Twice the time that a slice takes.
constexpr int64_t kPauseNsPerSlice = 400'000;
constexpr int64_t kMaxUnpaidPauseMs = 30;
// How far writers may get ahead of the sweep, unless a sixteenth of the quota is less.
constexpr int64_t kMaxBytesAheadOfSweep = int64_t{64} << 20;
// The versions of kCompactorKey that are accepted without space. Kubernetes adds one every five minutes.
constexpr size_t kMaxCompactorVersions = 1000;
// A value is copied several times on its way to the log and the tree.
constexpr size_t kCopiedBytesPerUnit = 32;
// These bound the header.
constexpr size_t kMaxAlarms = 512;
constexpr size_t kMaxClientUrlBytes = 1024;

}  // namespace

// --- The planned state

bool Planner::resume() {
  if (is_active_) return true;
  const znode::State& state = host_.replica().state();
  if (!store_.is_ready() || state.last_applied() < last_proposed_) return false;
  is_active_ = true;
  header_ = store_.header();
  revision_ = store_.revision();
  set_stored_ceiling();
  bucket_ = -1;
  leases_.clear();
  lease_order_.clear();
  missing_folders_.clear();
  const Paths& paths = store_.paths();
  for (const std::string* folder : {&paths.generation(), &paths.log(), &paths.leases(), &paths.auth()}) {
    if (state.tree().find(*folder) == znode::kNoNode) missing_folders_.push_back(*folder);
  }
  for (const auto& extension : extensions_) extension->plan_reset();
  return true;
}

void Planner::stop() {
  store_.index().roll_back(0);
  is_active_ = false;
  last_proposed_ = last_sweep_ = {};
}

void Planner::applied(Zxid zxid) {
  for (; !lease_order_.empty() && lease_order_.front().first <= zxid; lease_order_.pop_front()) {
    const auto found = leases_.find(lease_order_.front().second);
    if (found != leases_.end() && found->second.zxid <= zxid) leases_.erase(found);
  }
}

int64_t Planner::ttl_of(int64_t lease) const {
  if (const auto planned = leases_.find(lease); planned != leases_.end()) return planned->second.ttl_s;
  const Lease* applied = store_.leases().find(lease);
  return applied == nullptr ? 0 : applied->record.ttl_s;
}

bool Planner::is_final(int64_t lease) const {
  const Lease* applied = store_.leases().find(lease);
  return applied != nullptr && applied->record.is_final && !leases_.contains(lease);
}

bool Planner::has_leases() const {
  const auto exists = [this](const auto& entry) { return has_lease(entry.first); };
  const LeaseTable::Map& applied = store_.leases().all();
  return std::any_of(leases_.begin(), leases_.end(), exists) ||
         std::any_of(applied.begin(), applied.end(), exists);
}

void Planner::note_lease(int64_t id, int64_t ttl_s) {
  leases_[id] = {ttl_s, last_proposed_};
  lease_order_.emplace_back(last_proposed_, id);
}

// --- Pacing

bool Planner::is_busy() const {
  return scans_paid_at_ > host_.now().monotonic.plus_ms(kMaxUnpaidPauseMs);
}

bool Planner::admit_scan(int64_t units) {
  scan_units_ += units;
  return scan_units_ <= free_scan_units() || !is_busy();
}

void Planner::charge_scans() {
  const int64_t units = std::exchange(scan_units_, 0);
  if (units <= free_scan_units() || is_busy()) return;
  scans_paid_at_ = std::max(scans_paid_at_, host_.now().monotonic);
  scans_paid_at_.ns += units * kPauseNsPerSlice / host_.options().slice_units;
}

void Planner::set_stored_ceiling() {
  const int64_t quota = host_.options().quota_bytes > 0 ? host_.options().quota_bytes : INT64_MAX;
  stored_ceiling_ = store_.index().stored_bytes() + std::min(kMaxBytesAheadOfSweep, quota / 16);
}

bool Planner::is_ahead_of_sweep() {
  const Index& index = store_.index();
  if (index.sweep_state(store_.sweep_revision()) != Index::SweepState::done)
    return index.stored_bytes() > stored_ceiling_;
  set_stored_ceiling();
  return false;
}

// --- One transaction

ErrorCode Planner::plan(std::string_view request, replica::Proposer& proposer) {
  const std::optional<Proposal> proposal = decode_proposal(request);
  if (!proposal) return refusal_for(Error::malformed_request);
  if (!store_.problem().empty()) return refusal_for(Error::corrupt);
  if (!resume() || (!store_.has_root() && proposal->operation != Operation::announce))
    return kRefusalNotReady;
  proposer_ = &proposer;
  copied_bytes_ = 0;
  next_ = end_of(revision_);
  const std::optional<Error> error = plan_operation(*proposal);
  if (error != Error::ok) store_.index().roll_back(end_of(revision_));
  proposer_ = nullptr;
  changes_.clear();
  kept_.clear();
  charge_scans();
  return error ? refusal_for(*error) : ErrorCode::unimplemented;
}

void Planner::add(Kind kind, std::string path, std::string_view data) {
  changes_.push_back({kind, keep(std::move(path)), data});
}

void Planner::add_change(std::string_view data) {
  if (next_ == end_of(revision_) && bucket_of(next_) != bucket_) {
    std::string bucket = store_.paths().bucket(bucket_of(next_));
    if (host_.replica().state().tree().find(bucket) == znode::kNoNode) add(Kind::create, std::move(bucket));
  }
  add(Kind::create, store_.paths().change(next_++), data);
}

Error Planner::propose(std::span<const znode::ReservedChange> changes, const Header* header) {
  changes_.assign(changes.begin(), changes.end());
  if (header == nullptr ||
      (header->generation == header_.generation && header->revision_floor == header_.revision_floor)) {
    return propose_added(header);
  }
  Header stamped = *header;
  stamped.floor_stamp = {stamped.revision_floor, zxid().value, host_.now().wall.ms};
  return propose_added(&stamped);
}

Error Planner::reconfigure(const zab::Membership& next) {
  switch (proposer_->reconfigure(next)) {
    case ErrorCode::ok:
      last_proposed_ = zxid();
      return Error::ok;
    case ErrorCode::new_config_no_quorum:
      return Error::unhealthy_cluster;
    case ErrorCode::reconfig_in_progress:
    case ErrorCode::bad_version:
      return Error::not_leader;
    default:  // standaloneEnabled requires two voters
      return Error::not_enough_started_members;
  }
}

// Only Paddock announces a client URL.
bool Planner::are_all_members_listed() const {
  const auto& members = host_.replica().membership().members;
  return std::all_of(members.begin(), members.end(),
                     [this](const auto& member) { return header_.client_urls.contains(member.first.value); });
}

Error Planner::propose_added(const Header* header) {
  if (changes_.empty() && header == nullptr) return Error::ok;
  for (auto folder = missing_folders_.rbegin(); folder != missing_folders_.rend(); ++folder) {
    changes_.insert(changes_.begin(), {Kind::create, *folder});
  }
  if (header != nullptr) {
    const Kind kind = store_.has_root() ? Kind::set_data : Kind::create;
    changes_.insert(changes_.begin(), {kind, znode::kReservedRoot, keep(encode_header(*header))});
  }
  const Zxid zxid = proposer_->zxid();
  ErrorCode code = proposer_->propose(changes_);
  if (code == ErrorCode::bad_arguments && are_all_members_listed()) code = proposer_->propose_large(changes_);
  changes_.clear();
  if (code == kRefusalNotReady) return Error::not_leader;
  if (code != ErrorCode::ok)
    return code == ErrorCode::bad_arguments ? Error::request_too_large : Error::corrupt;

  last_proposed_ = zxid;
  missing_folders_.clear();
  if (next_ != end_of(revision_)) {
    bucket_ = bucket_of(end_of(revision_));
    ++revision_;
  }
  if (header == nullptr) return Error::ok;
  // The store loads the subtree again after such a change.
  if (!store_.has_root() || header->generation != header_.generation ||
      header->revision_floor != header_.revision_floor) {
    is_active_ = false;
  }
  header_ = *header;
  return Error::ok;
}

// Nothing for an operation of a later version.
std::optional<Error> Planner::plan_operation(const Proposal& proposal) {
  if (const std::optional<Method> method = method_of(proposal.operation))
    return plan_client(*method, proposal);
  const auto first_number = [&] {
    const std::vector<int64_t> numbers = decode_numbers(proposal.body);
    return numbers.empty() ? 0 : numbers.front();
  };
  switch (proposal.operation) {
    case Operation::announce:
      return announce(proposal.body);
    case Operation::renew:
      return renew(decode_numbers(proposal.body));
    case Operation::expire:
      return expire(first_number());
    case Operation::sweep:
      return sweep();
    case Operation::auto_compact:
      return compact(first_number());
    case Operation::empty_revision:
      return empty_revision();
    case Operation::own_alarm:
      return own_alarm(decode_numbers(proposal.body));
    case Operation::record_clock: {
      Header header = header_;
      header.lease_clock_ms = store_.leases().lease_clock_ms();
      return propose_added(&header);
    }
    default:
      break;
  }
  for (const auto& extension : extensions_) {
    const auto operation = static_cast<uint8_t>(proposal.operation);
    if (const auto error = extension->plan(operation, proposal.identity, proposal.body, *this)) return error;
  }
  return std::nullopt;
}

Error Planner::plan_client(Method method, const Proposal& proposal) {
  Request request;
  if (decode_request(method, proposal.body, request) != Error::ok) return Error::malformed_request;
  for (const auto& extension : extensions_) {
    if (const Error error = extension->check(proposal.identity, method, request, this); error != Error::ok) {
      return error;
    }
  }
  if (method == Method::alarm) return alarm(std::get<AlarmRequest>(request));
  if (header_.has_alarm(AlarmType::corrupt)) return Error::corrupt;
  if (revision_ >= kMaxRevision) return Error::no_space;
  if (adds_data(request)) {
    if (header_.has_alarm(AlarmType::no_space) || host_.is_short_of_memory()) return Error::no_space;
    const int64_t quota = host_.options().quota_bytes;
    // The request's transaction raises the alarm. Its sender finds the alarm, and reports the error.
    if (quota > 0 && store_.size_bytes() + static_cast<int64_t>(proposal.body.size()) > quota) {
      const uint64_t self = member_id_of(host_.replica().server().self);
      return raise_alarm({{self, AlarmType::no_space}, AlarmCause::quota});
    }
    if (method != Method::lease_grant && is_ahead_of_sweep()) return Error::not_leader;
  } else if (is_compactor_put(request) && !accepts_compactor_put()) {
    return Error::no_space;
  }
  Error error = Error::ok;
  if (const auto* put_request = std::get_if<PutRequest>(&request)) error = put(*put_request);
  if (const auto* deletion = std::get_if<DeleteRangeRequest>(&request)) error = delete_range(*deletion);
  if (auto* txn_request = std::get_if<TxnRequest>(&request)) error = txn(*txn_request);
  if (const auto* compaction = std::get_if<CompactionRequest>(&request)) return compact(compaction->revision);
  if (const auto* lease = std::get_if<LeaseGrantRequest>(&request)) return grant(*lease);
  if (const auto* lease = std::get_if<LeaseStatus>(&request)) return revoke(lease->id);
  return error == Error::ok ? propose_added() : error;
}

// The exemption must not let a client that never compacts fill the memory.
bool Planner::accepts_compactor_put() const {
  const int64_t quota = host_.options().quota_bytes;
  const bool is_full = header_.has_alarm(AlarmType::no_space) || host_.is_short_of_memory() ||
                       (quota > 0 && store_.size_bytes() > quota);
  const Key* key = store_.index().keys().find(kCompactorKey);
  return !is_full || key == nullptr || key->version_count() < kMaxCompactorVersions;
}

// --- Keys

size_t Planner::max_copied_bytes() const {
  return std::max(host_.options().max_copied_bytes, host_.options().max_request_bytes);
}

Error Planner::put(const PutRequest& put) {
  if (put.key.empty()) return Error::malformed_request;
  if (put.lease != 0 && !has_lease(put.lease)) return Error::lease_not_found;
  if ((next_ & kMaxSub) == kMaxSub) return Error::request_too_large;
  Index& index = store_.index();
  Key* key = index.keys().find(put.key);
  KeyValue kv{put.key, revision_ + 1, revision_ + 1, 1, put.value, put.lease};
  if (key != nullptr && key->newest().is_live()) {
    const KeyValue previous = key->newest().decoded();
    kv.create_revision = previous.create_revision;
    kv.version = previous.version + 1;
    if (put.ignore_value) kv.value = previous.value;
    if (put.ignore_lease) kv.lease = previous.lease;
  } else if (put.ignore_value || put.ignore_lease) {
    return Error::key_not_found;
  } else if (put.lease != 0 && header_.lock_delay.covers(host_.now().wall) &&
             is_contender_key(put.key, put.lease)) {
    return Error::not_leader;
  }
  if (put.ignore_value) {
    copied_bytes_ += kv.value.size();
    if (copied_bytes_ > max_copied_bytes()) return Error::request_too_large;
    if (!admit_scan(static_cast<int64_t>(kv.value.size() / kCopiedBytesPerUnit))) return Error::not_leader;
  }
  add_change(index.plan_put(next_, kv, key));
  return Error::ok;
}

Error Planner::delete_range(const DeleteRangeRequest& deletion) {
  if (deletion.key.empty()) return Error::malformed_request;
  if ((next_ & kMaxSub) == kMaxSub) return Error::request_too_large;
  const KeyRange range{deletion.key, deletion.range_end};
  Budget budget = Budget::unlimited();
  int64_t count = 0;
  store_.index().keys().count(range, next_, budget, count);
  if (!range.is_single() && !admit_scan(count / 2)) return Error::not_leader;
  if (count > 0) add_change(store_.index().plan_deletion(next_, {range}));
  return Error::ok;
}

Error Planner::txn(TxnRequest& txn) {
  if (compares_ranges(txn)) {
    const int64_t most = host_.options().max_compared_keys * SlicedComparisons::kUnitsPerKey;
    const int64_t allowed = is_busy() ? std::min(most, free_scan_units()) : most;
    Budget budget(allowed);
    const bool is_evaluated = SlicedComparisons(txn, end_of(revision_)).advance(store_.index(), budget);
    if (!admit_scan(allowed - budget.left()) || (!is_evaluated && allowed < most)) return Error::not_leader;
    if (!is_evaluated) return Error::request_too_large;
  }
  bool is_checked = false;
  return for_each_executed(txn, store_.index(), end_of(revision_), [&](const RequestOp& op) {
    if (const auto* request = std::get_if<PutRequest>(&op.request)) return put(*request);
    if (const auto* request = std::get_if<DeleteRangeRequest>(&op.request)) {
      const bool checks = !request->range_end.empty() && !std::exchange(is_checked, true);
      const Error error = checks ? check_operations(txn) : Error::ok;
      return error == Error::ok ? delete_range(*request) : error;
    }
    const auto* range = std::get_if<RangeRequest>(&op.request);
    if (range == nullptr) return Error::key_not_found;
    return check_read_revision(range->revision, revision_, header_.compact_revision);
  });
}

// Finds the error of a transaction without planning it, because a large deletion and its rollback would hold
// the loop twice as long as a deletion. An error that this misses is found by planning.
Error Planner::check_operations(const TxnRequest& txn) const {
  const Index& index = store_.index();
  // The rule against duplicate keys lets only a deletion without an upper bound precede a put of its keys.
  std::optional<std::string_view> deleted_from;
  size_t copied_bytes = 0;
  return for_each_executed(txn, index, end_of(revision_), [&](const RequestOp& op) {
    if (const auto* range = std::get_if<RangeRequest>(&op.request))
      return check_read_revision(range->revision, revision_, header_.compact_revision);
    const auto* deletion = std::get_if<DeleteRangeRequest>(&op.request);
    if (deletion != nullptr && deletion->range_end == kZeroByte)
      deleted_from = std::min(deletion->key, deleted_from.value_or(deletion->key));
    const auto* request = std::get_if<PutRequest>(&op.request);
    if (request == nullptr) return Error::ok;
    if (request->lease != 0 && !has_lease(request->lease)) return Error::lease_not_found;
    if (!request->ignore_value && !request->ignore_lease) return Error::ok;
    const Version* previous = index.get(request->key, end_of(revision_));
    if (previous == nullptr || (deleted_from && request->key >= *deleted_from)) return Error::key_not_found;
    if (request->ignore_value) copied_bytes += previous->decoded().value.size();
    return copied_bytes > max_copied_bytes() ? Error::request_too_large : Error::ok;
  });
}

Error Planner::compact(int64_t revision) {
  if (revision == 0 && header_.compact_revision == 0) return Error::ok;  // as in etcd
  if (revision <= header_.compact_revision) return Error::compacted;
  if (revision > revision_) return Error::future_revision;
  Header header = header_;
  header.compact_revision = revision;
  return propose_added(&header);
}

// A tombstone of an empty range. Earlier versions apply it like any other.
Error Planner::empty_revision() {
  if (revision_ >= kMaxRevision) return Error::no_space;
  add_change(store_.index().plan_deletion(next_, {{"a", "a"}}));
  return propose_added();
}

Error Planner::sweep() {
  const znode::State& state = host_.replica().state();
  if (state.last_applied() < last_sweep_) return Error::not_leader;
  const Paths& paths = store_.paths();
  const int64_t compact_revision = store_.sweep_revision();
  const size_t max_bytes = std::min(kMaxSweepBytes, host_.replica().max_request_bytes() / 2);
  // With the default, one transaction takes about a millisecond to apply.
  const auto max_changes = static_cast<size_t>(host_.options().slice_units / 4);
  std::map<int64_t, int32_t> removed;  // by bucket
  size_t bytes = 0;
  store_.index().collect_garbage(compact_revision, [&](Position node, const Version* strip) {
    const size_t size = 2 * kSweepChangeBytes + (strip != nullptr ? strip->key_size : 0);  // with its bucket
    if (!changes_.empty() && (changes_.size() >= max_changes || bytes + size > max_bytes)) return false;
    bytes += size;
    if (strip == nullptr) {
      add(Kind::remove, paths.change(node));
      ++removed[bucket_of(node)];
      return true;
    }
    KeyValue kv = strip->decoded();
    kv.value = {};
    add(Kind::set_data, paths.change(node), keep(encode(kv)));
    return true;
  });
  // New changes go to the bucket of the compaction revision or to a later one.
  for (const auto& [bucket, count] : removed) {
    std::string path = paths.bucket(bucket);
    const bool is_emptied = state.tree().child_count(state.tree().find(path)) == count;
    if (is_emptied && bucket < bucket_of(position_of(compact_revision))) add(Kind::remove, std::move(path));
  }
  last_sweep_ = proposer_->zxid();
  return propose_added();
}

// --- The header

Error Planner::alarm(const AlarmRequest& request) {
  if (request.alarm != AlarmType::no_space && request.alarm != AlarmType::corrupt) return Error::ok;
  if (request.action == AlarmAction::activate)
    return raise_alarm({{request.member_id, request.alarm}, AlarmCause::client});
  Header header = header_;
  const size_t cleared = std::erase_if(header.alarms, [&](const Alarm& raised) {
    return raised.member_id == request.member_id && raised.alarm == request.alarm;
  });
  return cleared == 0 ? Error::ok : propose_added(&header);
}

// A member has one alarm of each type. A client's cause replaces a server's, and is never replaced.
Error Planner::raise_alarm(const Alarm& alarm) {
  Header header = header_;
  const auto found = std::find_if(header.alarms.begin(), header.alarms.end(), [&](const Alarm& raised) {
    return raised.member_id == alarm.member_id && raised.alarm == alarm.alarm;
  });
  if (found == header.alarms.end()) {
    header.alarms.push_back(alarm);
  } else if (found->cause == AlarmCause::client || found->cause == alarm.cause) {
    return Error::ok;
  } else {
    found->cause = alarm.cause;
  }
  return header.alarms.size() > kMaxAlarms ? Error::too_many_requests : propose_added(&header);
}

Error Planner::own_alarm(std::span<const int64_t> numbers) {
  if (numbers.size() < 3) return Error::malformed_request;
  const auto member = static_cast<uint64_t>(numbers[0]);
  const auto cause = static_cast<AlarmCause>(numbers[1]);
  if (cause != AlarmCause::quota && cause != AlarmCause::memory) return Error::malformed_request;
  if (numbers[2] != 0) return raise_alarm({{member, AlarmType::no_space}, cause});
  Header header = header_;
  const size_t cleared = std::erase_if(header.alarms, [&](const Alarm& raised) {
    return raised.member_id == member && raised.cause == cause;
  });
  return cleared == 0 ? Error::ok : propose_added(&header);
}

Error Planner::announce(std::string_view body) {
  Member member;
  if (body.size() > kMaxClientUrlBytes || decode(body, member) != Error::ok) return Error::malformed_request;
  Header header = header_;
  while (header.cluster_id == 0) header.cluster_id = random_.next();
  header.announce(member);
  const bool is_known = header.cluster_id == header_.cluster_id &&
                        header.client_urls == header_.client_urls &&
                        header.member_details == header_.member_details;
  return is_known ? Error::ok : propose_added(&header);
}

// --- Leases

void Planner::add_lease_record(Kind kind, int64_t id, int64_t ttl_s) {
  const LeaseRecord record{ttl_s, store_.leases().lease_clock_ms() + ttl_s * 1000 + 1, is_final(id)};
  add(kind, store_.paths().lease(id), keep(encode_lease(record)));
}

Error Planner::grant(const LeaseGrantRequest& request) {
  if (request.id == 0 || request.ttl < kMinLeaseTtlS || request.ttl > kMaxLeaseTtlS)
    return Error::malformed_request;
  if (has_lease(request.id)) return Error::lease_exists;
  add_lease_record(Kind::create, request.id, request.ttl);
  const Error error = propose_added();
  if (error == Error::ok) note_lease(request.id, request.ttl);
  return error;
}

Error Planner::revoke(int64_t id) {
  if (!has_lease(id)) return Error::lease_not_found;
  if (!admit_scan(store_.index().revocation_units(id))) return Error::not_leader;
  if (store_.index().has_keys(id)) add_change(store_.index().plan_deletion(next_, {.lease = id}));
  add(Kind::remove, store_.paths().lease(id));
  const Error error = propose_added();
  if (error == Error::ok) note_lease(id, 0);
  return error;
}

// The lease may have been renewed since it was found overdue, or revoked and granted again.
Error Planner::expire(int64_t id) {
  const LeaseTable& leases = store_.leases();
  const Lease* lease = leases.find(id);
  if (lease == nullptr || leases_.contains(id) || lease->deadline_ms > leases.now_ms()) return Error::ok;
  const Error error = revoke(id);
  if (error == Error::ok) ++leases_expired_;
  return error;
}

Error Planner::renew(std::span<const int64_t> ids) {
  std::vector<int64_t> distinct(ids.begin(), ids.end());
  std::sort(distinct.begin(), distinct.end());
  distinct.erase(std::unique(distinct.begin(), distinct.end()), distinct.end());
  for (const int64_t id : distinct) {
    const int64_t ttl_s = ttl_of(id);
    if (ttl_s == 0) continue;
    // A final lease is extended too, because a server of release 0.1.0 acknowledges any committed renewal.
    store_.leases().renew(id);
    add_lease_record(Kind::set_data, id, ttl_s);
  }
  return propose_added();
}

std::string Planner::answer(std::string_view question) {
  std::vector<int64_t> numbers = decode_numbers(question);
  if (numbers.empty() || !resume()) return {};
  const bool renews = numbers.front() == static_cast<int64_t>(Question::renew);
  if (!renews && numbers.front() != static_cast<int64_t>(Question::remaining)) return {};
  LeaseTable& leases = store_.leases();
  const std::span<int64_t> ids = std::span(numbers).subspan(1);
  for (int64_t& number : ids) {
    const int64_t id = number;
    const Lease planned{{renews && is_final(id) ? 0 : ttl_of(id)}};
    const int64_t ttl_ms = planned.record.ttl_s * 1000;
    if (renews) {
      if (ttl_ms != 0 && !planned.is_long()) leases.renew(id);
      number = planned.is_long() ? kRenewalNeedsWrite : planned.record.ttl_s;
    } else if (ttl_ms == 0) {
      number = -1;
    } else {
      const int64_t left_ms = leases_.contains(id) ? ttl_ms : leases.find(id)->deadline_ms - leases.now_ms();
      number = std::clamp<int64_t>(left_ms, 0, ttl_ms - 1);
    }
  }
  return encode_numbers(ids);
}

}  // namespace paddock::etcd
