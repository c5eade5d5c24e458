// The part of Calls that makes the responses, from the applied state.
#include <algorithm>

#include "protocol/etcd/codec.h"
#include "server/etcd/audit.h"
#include "server/etcd/calls.h"
#include "server/etcd/cluster.h"
#include "server/etcd/undo.h"

namespace paddock::etcd {
namespace {

// Whether the call's sort is large and will still grow.
bool needs_sort_memory(const Call& call) {
  constexpr size_t kSmallSortBytes = 4096;
  if (call.listing) return call.listing->next_sort_bytes() > kSmallSortBytes;
  return call.sort_bytes() > kSmallSortBytes && !call.done && !call.response->is_measured();
}

Outcome compacted_while_sending(bool was_applied = false) {
  const std::string subject = was_applied ? "the request was applied, but its revision" : "the revision";
  return {Error::timeout, "etcdserver: " + subject + " was compacted while the response was being sent"};
}

AlarmResponse list_alarms(ExtensionHost& host, AlarmType type) {
  AlarmResponse response{host.response_header()};
  for (const AlarmMember& raised : active_alarms(host)) {
    if (type == AlarmType::none || raised.alarm == type) response.alarms.push_back(raised);
  }
  return response;
}

}  // namespace

void Calls::answer_read(Call& call) {
  const Store& store = host_.store();
  if (const auto* probe = std::get_if<ProbeRequest>(&call.request)) {
    return end(call, call.done ? Outcome{} : probe_error(host_, *probe));
  }
  if (const Error error = check_permissions(call, call.request); error != Error::ok)
    return end(call, {error});
  switch (call.method) {
    case Method::lease_leases:
      return begin_listing(call, encode(LeaseLeasesResponse{host_.response_header()}), 0);
    case Method::member_list:
      return reply(call, encode(member_list(host_)));
    case Method::status:
      return reply(call, encode(server_status(host_)));
    case Method::alarm:
      return reply(call, encode(list_alarms(host_, std::get<AlarmRequest>(call.request).alarm)));
    case Method::defragment:
      return reply(call, encode(HeaderResponse{host_.response_header()}));
    default:
      return respond(call, store.revision());
  }
}

void Calls::answer_write(Call& call, bool has_changed, int64_t base) {
  using Result = replica::AuditRecord::Result;
  const Store& store = host_.store();
  if (!store.is_ready()) {
    audit(call, Result::invoked);
    return end(call, {Error::timeout_connection_lost});
  }
  // The leader has raised the alarm instead of making the change.
  if (store.header().has_alarm(AlarmType::no_space) && adds_data(call.request)) {
    audit(call, Result::failure);
    return end(call, {Error::no_space});
  }
  audit(call, Result::success, base);
  if (const auto* grant = std::get_if<LeaseGrantRequest>(&call.request)) {
    return reply(call, encode(LeaseGrantResponse{host_.response_header(), grant->id, grant->ttl}));
  }
  if (const auto* alarm = std::get_if<AlarmRequest>(&call.request)) {
    AlarmResponse response{host_.response_header()};
    if (has_changed || (alarm->action == AlarmAction::activate && store.header().has_alarm(alarm->alarm))) {
      response.alarms.push_back({alarm->member_id, alarm->alarm});
    }
    return reply(call, encode(response));
  }
  const auto* compaction = std::get_if<CompactionRequest>(&call.request);
  if (compaction != nullptr && compaction->physical) {
    call.stage = Stage::sweeping;
    return sweeping_.push_back(call.id);
  }
  if (compaction != nullptr || call.method == Method::lease_revoke) {
    return reply(call, encode(HeaderResponse{host_.response_header()}));
  }
  respond(call, base);
}

void Calls::check_sweeping() {
  // A follower cannot tell a sweep that waits for the leader's readers from a slow one, except by this pause.
  constexpr int64_t kSweepPauseMs = 2'000;
  const Store& store = host_.store();
  if (!store.is_ready()) return;
  // A compaction does not wait for the reads that hold its history.
  const bool is_done = store.index().sweep_state(store.sweep_revision()) == Index::SweepState::done;
  const bool is_follower = host_.replica().server().can_submit && !host_.replica().server().is_leader;
  for (const CallId id : std::exchange(sweeping_, {})) {
    Call* call = find(id);
    if (call == nullptr) continue;
    const bool has_paused =
        is_follower && host_.now().monotonic >= std::max(last_sweep_, call->received).plus_ms(kSweepPauseMs);
    if (is_done || has_paused ||
        store.index().log_floor() > end_of(std::get<CompactionRequest>(call->request).revision)) {
      reply(*call, encode(HeaderResponse{host_.response_header()}));
    } else {
      sweeping_.push_back(id);
    }
  }
}

void Calls::answer_time_to_live(Call& call, int64_t remaining_ms) {
  if (const Error error = check_permissions(call, call.request); error != Error::ok)
    return end(call, {error});
  const Store& store = host_.store();
  const auto& request = std::get<LeaseTimeToLiveRequest>(call.request);
  LeaseTimeToLiveResponse response{host_.response_header(), request.id, -1};
  if (const Lease* lease = store.leases().find(request.id); lease != nullptr && remaining_ms >= 0) {
    response.ttl = remaining_ms / 1000;
    response.granted_ttl = lease->record.ttl_s;
    if (request.keys && store.index().lease_size(request.id) > host_.options().slice_units / 16)
      return begin_listing(call, encode(response), request.id);
    if (request.keys) response.keys = store.index().keys_of_lease(request.id, store.position());
    std::sort(response.keys.begin(), response.keys.end());
  }
  reply(call, encode(response));
}

void Calls::respond(Call& call, int64_t base) {
  const Store& store = host_.store();
  const ResponseHeader header = host_.response_header();
  const bool is_stream = call.method == Method::range_stream;
  if (!is_stream) {
    if (auto response = quick_response(call.request, store.index(), header, host_.outbox(), call.id))
      return reply(call, std::move(*response));
  }
  call.response = std::make_unique<Response>(store.index(), header, base, store.header().compact_revision);
  auto* txn = std::get_if<TxnRequest>(&call.request);
  if (txn != nullptr && !call.is_write && compares_ranges(*txn)) {
    call.comparisons = std::make_unique<SlicedComparisons>(*txn, end_of(base));
  } else if (const Error error = call.response->begin(call.request, is_stream); error != Error::ok) {
    return end(call, {error});
  }
  // A small response is sent at once. The rest of a long one takes turns with the others.
  Budget budget(host_.options().slice_units / 8);
  continue_response(call, budget);
}

void Calls::continue_response(Call& call, Budget& budget) {
  if (needs_sort_memory(call) && waits_to_sort(call)) return;
  if (call.listing) return continue_listing(call, budget);
  if (call.comparisons) return continue_comparisons(call, budget);
  Response& response = *call.response;
  if (!response.is_intact()) {
    if (response.reads_history() && !call.is_write) return end(call, {Error::compacted});
    return end(call, compacted_while_sending(call.is_write));
  }
  const size_t sorted_before = call.sort_bytes();
  // A caller inside the server gets the response in one piece.
  const bool is_measured = call.done && response.measure(budget);
  const Response::Progress progress =
      call.done ? Response::Progress::more : response.send(host_.outbox(), call.id, budget);
  budget.spend();
  sort_bytes_ += call.sort_bytes() - sorted_before;
  if (is_measured) return reply(call, response.whole());
  hold_revision(call, response.oldest(), progress);
  if (progress == Response::Progress::more && call.sort_bytes() > sorted_before && is_sort_too_large(call)) {
    return end(call, {Error::too_many_requests});
  }
  follow_progress(call, progress, response.size());
}

void Calls::continue_comparisons(Call& call, Budget& budget) {
  const Index& index = host_.store().index();
  if (!index.is_intact(call.comparisons->position())) return end(call, compacted_while_sending());
  if (!call.comparisons->advance(index, budget)) {
    hold_revision(call, call.comparisons->position(), Response::Progress::more);
    return follow_progress(call, Response::Progress::more, 0);
  }
  call.comparisons.reset();
  if (const Error error = call.response->begin(call.request, false); error != Error::ok)
    return end(call, {error});
  continue_response(call, budget);
}

// It begins in work(), because its first step copies all leases, and many calls can arrive together.
void Calls::begin_listing(Call& call, std::string head, int64_t lease) {
  call.listing = std::make_unique<LeaseListing>(host_.store(), std::move(head), lease);
  hold_revision(call, call.listing->oldest(), Response::Progress::more);
  follow_progress(call, Response::Progress::more, 0);
}

void Calls::continue_listing(Call& call, Budget& budget) {
  LeaseListing& listing = *call.listing;
  if (!listing.is_intact()) return end(call, compacted_while_sending());
  const size_t sorted_before = listing.sort_bytes();
  const Response::Progress progress = listing.send(host_.outbox(), call.id, budget);
  budget.spend();
  sort_bytes_ += listing.sort_bytes() - sorted_before;
  hold_revision(call, listing.oldest(), progress);
  follow_progress(call, progress, listing.size());
}

void Calls::follow_progress(Call& call, Response::Progress progress, size_t response_bytes) {
  switch (progress) {
    case Response::Progress::more:
      call.stage = Stage::responding;
      call.deadline = host_.now().monotonic.plus_ms(host_.options().request_timeout_ms);
      return responding_.push_back(call.id);
    case Response::Progress::blocked:
      call.stage = Stage::blocked;
      return blocked_[call.id.connection].push_back(call.id);
    case Response::Progress::done:
      release(call, false, response_bytes);
  }
}

// Sorts that wait may hold this much, and those that are being sent as much again.
size_t Calls::sort_budget() const {
  return std::min(host_.options().max_pending_bytes, host_.memory().buffer_bytes) / 2;
}

bool Calls::waits_to_sort(Call& call) {
  if (call.id == sorter_ || (unsorted_.empty() && sort_bytes_ <= sort_budget())) return false;
  call.stage = Stage::unsorted;
  unsorted_bytes_ += call.sort_bytes();
  unsorted_.push_back(call.id);
  return true;
}

bool Calls::can_begin_sort() const {
  const Call* const sorter = find(sorter_);
  return (sorter == nullptr || !needs_sort_memory(*sorter)) && sort_bytes_ - unsorted_bytes_ <= sort_budget();
}

void Calls::begin_sort() {
  sorter_ = unsorted_.front();
  unsorted_.pop_front();
  if (Call* call = find(sorter_)) {
    unsorted_bytes_ -= call->sort_bytes();
    follow_progress(*call, Response::Progress::more, 0);
  }
}

// No wait helps a transaction that sorts the keyspace a hundred times.
bool Calls::is_sort_too_large(const Call& call) {
  if (call.sort_bytes() > host_.options().max_pending_bytes) return true;
  if (!host_.memory().refuses(call.sort_bytes(), memory_levels::kEtcdSmallCalls)) return false;
  host_.note_refusal(call.id);
  return true;
}

// A client that has stopped reading gives up its memory to those that wait.
void Calls::end_stalled_sorts() {
  std::erase_if(unsorted_, [this](CallId id) { return find(id) == nullptr; });
  std::vector<CallId> stalled;
  for (const auto& [id, call] : calls_) {
    if (call->stage == Stage::unsorted && call->hold) call->hold->note_progress();
    if (call->stage == Stage::blocked && call->sort_bytes() > 0 && host_.now().monotonic >= call->deadline)
      stalled.push_back(id);
  }
  for (const CallId id : stalled) {
    if (unsorted_.empty() || sort_bytes_ - unsorted_bytes_ <= sort_budget()) return;
    host_.note_refusal(id);
    finish(id, {Error::too_many_requests});
  }
}

// `oldest`: the lowest position at which the call reads.
void Calls::hold_revision(Call& call, Position oldest, Response::Progress progress) {
  if (progress == Response::Progress::done || oldest == kNever) return;
  // A read within a revision needs the state before it.
  const int64_t revision = revision_of(oldest) - 1;
  if (!call.hold && revision >= host_.store().sweep_revision()) call.hold.emplace(host_.holds(), revision);
  if (call.hold && progress == Response::Progress::more) call.hold->note_progress();
}

void Calls::audit(const Call& call, replica::AuditRecord::Result result, int64_t base) {
  replica::FrontEndHost& replica = host_.replica();
  if (!call.is_write || !replica.is_audited() || is_undo_write(call.identity)) return;
  replica::AuditRecord about;
  if (!call.identity.user.empty()) about.user = "etcd:" + call.identity.user;
  if (call.caller) about.address = call.caller->address;
  about.result = result;
  for (replica::AuditRecord& record :
       audit_records(call.request, about, host_.store().index(), end_of(base))) {
    replica.audit(std::move(record));
  }
}

}  // namespace paddock::etcd
