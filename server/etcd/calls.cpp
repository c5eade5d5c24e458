// A call from its arrival to its result. call_results.cpp makes the responses.
#include "server/etcd/calls.h"

#include <algorithm>

#include "protocol/etcd/codec.h"
#include "server/etcd/cluster.h"
#include "server/etcd/undo.h"

namespace paddock::etcd {
namespace {

// The transport numbers its connections from 1.
constexpr uint64_t kInternalConnection = 0;
constexpr size_t kCallOverheadBytes = 512;
constexpr size_t kSmallCallBytes = 4096;

bool is_large_write(const Call& call) {
  return call.bytes > kSmallCallBytes && call.is_write && !call.done;
}

bool streams_requests(Method method) {
  return method == Method::watch || method == Method::lease_keep_alive;
}

// etcd's reason for refusing the range as a stream, or nothing. It accepts any sort target without an order.
std::string_view why_not_streamed(const RangeRequest& range) {
  const bool is_in_key_order = range.sort_target == SortTarget::key && range.sort_order == SortOrder::ascend;
  if (range.sort_order != SortOrder::none && !is_in_key_order)
    return "RangeStream does not support custom sort orders";
  const bool has_filter = range.min_mod_revision != 0 || range.max_mod_revision != 0 ||
                          range.min_create_revision != 0 || range.max_create_revision != 0;
  return has_filter ? "RangeStream does not support revision filters" : "";
}

// Whether a member that is joining or leaving must not serve the call.
bool needs_membership(const Call& call) {
  const bool is_exempt = call.done || call.method == Method::probe || call.method == Method::member_list ||
                         call.method == Method::authenticate || call.method == Method::snapshot;
  return !is_exempt && (call.is_write || !is_local_read(call.method, call.request));
}

bool can_serve_call(const StreamHost& host, const Call& call) {
  return call.done ? host.can_serve_extensions() : host.can_serve();
}

Outcome unavailable_store(const Store& store) {
  return {Error::stopped, "etcdserver: " + store.problem()};
}

}  // namespace

// --- Arrival

Call* Calls::find(CallId id) const {
  const auto found = calls_.find(id);
  return found == calls_.end() ? nullptr : found->second.get();
}

const Caller* Calls::caller_of(CallId id) const {
  const Call* call = find(id);
  return call == nullptr ? nullptr : call->caller.get();
}

Call& Calls::add(CallId id, Method method, std::string message) {
  Call& call = *(calls_[id] = std::make_unique<Call>());
  call.id = id;
  call.method = method;
  call.message = std::move(message);
  call.received = host_.now().monotonic;
  call.deadline = call.received.plus_ms(host_.options().request_timeout_ms);
  call.bytes = call.message.size() + kCallOverheadBytes;
  pending_bytes_ += call.bytes;
  return call;
}

bool Calls::open(CallEvent&& event) {
  Call& call = add(event.call, event.method, std::move(event.message));
  call.require_leader = event.require_leader;
  call.token = std::move(event.token);
  call.caller = std::move(event.caller);
  ++opened_[static_cast<size_t>(call.method)];
  for (const auto& extension : extensions_) {
    if (extension->serves(call.method)) call.extension = extension.get();
  }
  // If the users are not known yet, start() or authorize() checks this later.
  if (host_.can_serve() && !admit_caller(call)) return false;
  // Watchers of a leader that has died reconnect during the election, and "no leader" would be fatal to them.
  if (call.require_leader && has_been_leaderless(host_.options().no_leader_grace_ms / 2)) {
    end(call, {Error::no_leader});
  } else if (pending_bytes_ > MemoryUse::kMinAssuredBytes && !has_room_for(call)) {
    end(call, {Error::too_many_requests});
  } else if (streams_requests(call.method)) {
    call.stage = Stage::open;
    return true;
  } else if (call.extension != nullptr || check(call)) {
    start(call);
  }
  return false;
}

// The transport makes large requests wait. It cannot hold back what fits into a stream's first window.
bool Calls::has_room_for(const Call& call) {
  const bool is_small = call.bytes <= kSmallCallBytes;
  const size_t max_bytes = host_.options().max_pending_bytes;
  if (pending_bytes_ > max_bytes + (is_small ? max_bytes / 4 : 0)) return false;
  const int64_t percent = is_small ? memory_levels::kEtcdSmallCalls : memory_levels::kEtcdLargeCalls;
  if (!host_.memory().refuses(pending_bytes_, percent)) return true;
  host_.note_refusal(call.id);
  return false;
}

void Calls::open_internal(Method method, std::optional<Operation> operation, Identity identity,
                          std::string message, Completion done) {
  Call& call = add({kInternalConnection, ++last_internal_}, method, std::move(message));
  call.operation = operation;
  call.is_write = operation.has_value();
  call.identity = std::move(identity);
  call.is_identified = call.is_admitted = true;
  call.done = std::move(done);
  internal_.push_back(call.id);
}

// Decodes the request, and makes the checks that need no state. False: the call has ended.
bool Calls::check(Call& call) {
  if (const std::string_view text = unimplemented_text(call.method); !text.empty()) {
    if (call.method == Method::authenticate) {
      end(call, {Error::auth_not_enabled});
    } else {
      end_unimplemented(call, text);
    }
    return false;
  }
  Error error = decode_request(call.method, call.message, call.request);
  const bool is_limited = !is_undo_write(call.identity);
  if (error == Error::ok) error = validate(call.request, is_limited ? host_.options().max_txn_ops : SIZE_MAX);
  call.is_write = error == Error::ok && is_write(call.method, call.request);
  if (call.is_write && is_limited && call.message.size() > host_.options().max_request_bytes)
    error = Error::request_too_large;
  const auto* const probe = std::get_if<ProbeRequest>(&call.request);
  if (Outcome outcome = probe != nullptr && !call.done ? probe_error(host_, *probe) : Outcome{error};
      outcome.error != Error::ok) {
    end(call, std::move(outcome));
    return false;
  }
  if (call.method == Method::range_stream) {
    if (const std::string_view text = why_not_streamed(std::get<RangeRequest>(call.request)); !text.empty()) {
      end_unimplemented(call, text);
      return false;
    }
  }
  if (auto* grant = std::get_if<LeaseGrantRequest>(&call.request)) {
    grant->ttl = std::max(grant->ttl, kMinLeaseTtlS);
    while (grant->id == 0) grant->id = static_cast<int64_t>(random_.next() >> 1);
    call.message = encode(*grant);
  }
  return true;
}

std::string_view Calls::refusal(const Call& call) const {
  if (!call.caller || call.method == Method::probe) return {};
  for (const auto& extension : extensions_) {
    if (const std::string_view reason = extension->refusal(*call.caller); !reason.empty()) return reason;
  }
  return {};
}

bool Calls::admit_caller(Call& call) {
  const std::string_view reason = refusal(call);
  if (!reason.empty()) end(call, {Error::permission_denied, std::string(reason)});
  return reason.empty();
}

void Calls::identify(Call& call) {
  if (std::exchange(call.is_identified, true)) return;
  static const Caller unknown_caller;
  const Caller& caller = call.caller ? *call.caller : unknown_caller;
  for (const auto& extension : extensions_) extension->identify(call.token, caller, call.identity);
  std::shared_ptr<const insight::Requester>& last = requesters_[call.id.connection];
  const std::string user = call.identity.user.empty() ? std::string() : "etcd:" + call.identity.user;
  if (!last || last->user != user)
    last = std::make_shared<insight::Requester>(insight::Requester{caller.address, user});
  call.requester = last;
}

replica::RequestInfo Calls::info_of_call(const Call& call, std::string_view key, size_t bytes) const {
  const auto hides_keys = [](const auto& extension) { return extension->hides_keys(); };
  const bool is_hidden = std::any_of(extensions_.begin(), extensions_.end(), hides_keys);
  const insight::Kind kind = call.is_write ? insight::Kind::write : insight::Kind::read;
  return {call.requester, info_of(call.method).name, key, kind, static_cast<int64_t>(bytes), call.received,
          is_hidden};
}

void Calls::start(Call& call) {
  const Store& store = host_.store();
  if (!can_serve_call(host_, call)) {
    // Monitoring must work on a server that has never had a leader.
    if (call.method == Method::status && !store.is_ready()) return reply(call, encode(server_status(host_)));
    if (!store.problem().empty()) return end(call, unavailable_store(store));
    const auto* probe = std::get_if<ProbeRequest>(&call.request);
    return probe != nullptr && probe->serializable ? reply(call, {}) : park(call, Stage::parked);
  }
  if (!admit_caller(call)) return;
  if (const MemberRole role = own_role(host_); role != MemberRole::voter && needs_membership(call)) {
    // An installer takes a response as the sign that this member votes, and then stops the next one.
    if (role == MemberRole::future_voter) return park(call, Stage::parked);
    if (role == MemberRole::learner) return end(call, {Error::not_supported_for_learner});
    if (role != MemberRole::non_voter) return end(call, {Error::stopped});
  }
  identify(call);
  if (!call.is_admitted && call.method != Method::probe) {
    const bool is_retry = call.stage == Stage::delayed;
    const replica::RequestInfo info = info_of_call(call, first_key(call.request), call.message.size());
    if (!host_.replica().admit(info, is_retry, host_.now())) {
      // Any output ends a large request's turn in the transport, so a throttled client delays no other.
      if (!is_retry && call.bytes > kSmallCallBytes) host_.outbox().resume(call.id);
      return park(call, Stage::delayed);
    }
    call.is_admitted = true;
    if (is_retry) call.deadline = host_.now().monotonic.plus_ms(host_.options().request_timeout_ms);
  }
  if (call.extension != nullptr) {
    call.stage = Stage::open;
    const std::string request = std::move(call.message);  // the extension may end the call
    const Identity identity = call.identity;
    return call.extension->open(call.id, call.method, identity, request);
  }
  if (call.is_write || call.method == Method::lease_time_to_live) return submit(call);
  if (is_local_read(call.method, call.request)) return answer_read(call);
  call.stage = Stage::confirming;
  confirming_.emplace_back(host_.replica().start_read_round(), call.id);
}

void Calls::park(Call& call, Stage stage) {
  call.stage = stage;
  parked_.push_back(call.id);
}

void Calls::retry_parked() {
  is_woken_ = false;
  for (const CallId id : std::exchange(parked_, {})) {
    if (Call* call = find(id)) start(*call);
  }
}

void Calls::submit(Call& call) {
  replica::FrontEndHost& replica = host_.replica();
  if (has_foreign_leader(replica.server())) return end(call, unsupported_leader());
  if (!call.is_write) {
    const int64_t lease = std::get<LeaseTimeToLiveRequest>(call.request).id;
    call.ticket =
        replica.ask_leader(encode_numbers(std::array{static_cast<int64_t>(Question::remaining), lease}));
  } else {
    // Only the leader knows for certain whether the alarm of another server is still raised.
    if (host_.is_short_of_memory() && !host_.store().header().has_memory_alarm() && adds_data(call.request))
      return end(call, {Error::no_space});
    // A submitted write takes its memory twice, and small writes could not pass it.
    if (is_large_write(call) && call.stage != Stage::queued &&
        (!queued_.empty() || submitted_bytes_ >= host_.options().max_submitted_bytes)) {
      call.stage = Stage::queued;
      return queued_.push_back(call.id);
    }
    const std::optional<Operation> operation = call.operation ? call.operation : operation_of(call.method);
    std::string proposal = encode_proposal(operation.value_or(Operation::put), call.identity, call.message);
    if (proposal.size() > replica.max_request_bytes()) return end(call, {Error::request_too_large});
    call.ticket = replica.submit(std::move(proposal), replica::OnFailover::resubmit);
  }
  call.stage = Stage::submitted;
  tickets_[call.ticket] = &call;
  if (is_large_write(call)) submitted_bytes_ += call.bytes;
}

void Calls::extend_queued_deadline(Call& call) const {
  call.deadline = std::max(call.deadline, last_large_write_.plus_ms(host_.options().request_timeout_ms));
}

Error Calls::check_permissions(const Call& call, const Request& request) const {
  for (const auto& extension : extensions_) {
    if (const Error error = extension->check(call.identity, call.method, request, nullptr);
        error != Error::ok) {
      return error;
    }
  }
  return Error::ok;
}

// --- Streams

Error Calls::authorize(CallId id, const Request& request) {
  Call* call = find(id);
  if (call == nullptr) return Error::stopped;
  if (!refusal(*call).empty()) return Error::permission_denied;
  identify(*call);
  return check_permissions(*call, request);
}

void Calls::observe(CallId id, std::string_view key, insight::Kind kind, size_t bytes) {
  Call* call = find(id);
  if (call == nullptr || !host_.can_serve()) return;
  identify(*call);
  replica::RequestInfo info = info_of_call(*call, key, bytes);
  info.kind = kind;
  info.received = host_.now().monotonic;
  host_.replica().observe(info, host_.now());
}

// --- Results

Call* Calls::take_ticket(replica::Ticket ticket) {
  const auto found = tickets_.find(ticket);
  if (found == tickets_.end()) return nullptr;
  Call* call = found->second;
  tickets_.erase(found);
  call->ticket = 0;
  if (is_large_write(*call)) submitted_bytes_ -= call->bytes;
  return call;
}

bool Calls::applied(replica::Ticket ticket, const txn::Txn& txn, int64_t base) {
  Call* call = take_ticket(ticket);
  if (call == nullptr) return false;
  const auto* refusal = std::get_if<txn::ErrorTxn>(&txn.body);
  const ErrorCode code = refusal != nullptr ? static_cast<ErrorCode>(refusal->err) : ErrorCode::ok;
  if (is_large_write(*call) && code != kRefusalNotReady) last_large_write_ = host_.now().monotonic;
  if (code == kRefusalNotReady) {
    park(*call, Stage::parked);
  } else if (code != ErrorCode::ok) {
    audit(*call, replica::AuditRecord::Result::failure);
    const Error error = error_of_refusal(code, call->operation.value_or(Operation::put));
    end(*call, code == ErrorCode::unimplemented ? unsupported_leader() : Outcome{error});
  } else if (call->operation) {
    end(*call, {.zxid = txn.zxid()});
  } else {
    answer_write(*call, refusal == nullptr, base);
  }
  return true;
}

bool Calls::lost(replica::Ticket ticket) {
  Call* call = take_ticket(ticket);
  if (call == nullptr) return false;
  ++failed_writes_;
  audit(*call, replica::AuditRecord::Result::invoked);
  end(*call, {Error::timeout_leader_failure});
  return true;
}

bool Calls::answered(replica::Ticket ticket, std::optional<std::string_view> answer) {
  Call* call = take_ticket(ticket);
  if (call == nullptr) return false;
  const std::vector<int64_t> numbers = decode_numbers(answer.value_or(""));
  if (!answer) {
    end(*call, unsupported_leader());
  } else if (numbers.empty() || !can_serve_call(host_, *call)) {
    park(*call, Stage::parked);
  } else {
    answer_time_to_live(*call, numbers.front());
  }
  return true;
}

void Calls::read_round_done(uint64_t round) {
  while (!confirming_.empty() && confirming_.front().first <= round) {
    Call* call = find(confirming_.front().second);
    confirming_.pop_front();
    if (call == nullptr) continue;
    if (can_serve_call(host_, *call)) {
      answer_read(*call);
    } else {
      park(*call, Stage::parked);
    }
  }
}

void Calls::server_changed() {
  const replica::ServerState& server = host_.replica().server();
  wake();
  note_leader();
  if (!has_foreign_leader(server)) return;
  while (!tickets_.empty()) abort(*tickets_.begin()->second, unsupported_leader());
}

void Calls::unloading() {
  std::vector<Call*> responding;
  for (const auto& [id, call] : calls_) {
    if (call->response || call->listing) responding.push_back(call.get());
  }
  for (Call* call : responding) end(*call, {Error::leader_changed});
}

// --- Time

void Calls::note_leader() {
  if (host_.replica().server().has_leader) {
    leaderless_since_.reset();
  } else if (!leaderless_since_) {
    leaderless_since_ = host_.now().monotonic;
  }
}

bool Calls::has_been_leaderless(int64_t ms) const {
  return leaderless_since_ && host_.now().monotonic >= leaderless_since_->plus_ms(ms);
}

void Calls::tick() {
  note_leader();
  if (calls_.empty() && parked_.empty() && confirming_.empty()) return;
  expire_calls();
  if (!unsorted_.empty()) end_stalled_sorts();
  retry_parked();
  // Without a leader no round ends, and calls keep timing out.
  while (!confirming_.empty() && find(confirming_.front().second) == nullptr) confirming_.pop_front();
}

void Calls::expire_calls() {
  const Instant now = host_.now().monotonic;
  const bool ends_streams = has_been_leaderless(host_.options().no_leader_grace_ms);
  const bool ends_calls = has_been_leaderless(host_.options().no_leader_grace_ms / 2);
  const bool is_broken = !host_.store().problem().empty();
  std::vector<std::pair<CallId, Outcome>> expired;
  for (const auto& [id, call] : calls_) {
    if (call->stage == Stage::queued) extend_queued_deadline(*call);
    const bool is_waiting = call->stage == Stage::parked || call->stage == Stage::queued ||
                            call->stage == Stage::confirming || call->stage == Stage::submitted;
    // A write that may have reached the old leader waits for its true answer.
    if (is_waiting && ends_calls && call->require_leader &&
        (!call->is_write || (leaderless_since_ && call->received >= *leaderless_since_))) {
      expired.emplace_back(id, Outcome{Error::no_leader});
    }
    if (is_waiting && now >= call->deadline) expired.emplace_back(id, Outcome{Error::timeout});
    if (is_broken && call->stage == Stage::open) expired.emplace_back(id, unavailable_store(host_.store()));
    if (ends_streams && call->require_leader && call->stage == Stage::open &&
        info_of(call->method).streaming != Streaming::none) {
      expired.emplace_back(id, Outcome{Error::no_leader});
    }
  }
  for (auto& [id, outcome] : expired) {
    if (Call* call = find(id)) abort(*call, std::move(outcome));
  }
}

void Calls::work(Budget& budget) {
  if (is_woken_) retry_parked();
  if (!internal_.empty()) {
    for (const CallId id : std::exchange(internal_, {})) {
      Call* call = find(id);
      if (call != nullptr && (call->operation || check(*call))) start(*call);
    }
  }
  while (can_submit_queued()) {
    Call* call = find(queued_.front());
    queued_.pop_front();
    if (call == nullptr) continue;
    extend_queued_deadline(*call);
    start(*call);
  }
  if (!sweeping_.empty()) check_sweeping();
  while (!unsorted_.empty() && can_begin_sort()) begin_sort();
  while (!responding_.empty() && !budget.is_spent()) {
    Call* call = find(responding_.front());
    responding_.pop_front();
    if (call != nullptr) continue_response(*call, budget);
  }
}

void Calls::drained(uint64_t connection) {
  const auto blocked = blocked_.extract(connection);
  if (blocked) responding_.insert(responding_.end(), blocked.mapped().begin(), blocked.mapped().end());
}

// --- The end

std::unique_ptr<Call> Calls::release(Call& call, bool has_failed, size_t response_bytes) {
  const auto found = calls_.find(call.id);
  std::unique_ptr<Call> owned = std::move(found->second);
  calls_.erase(found);
  pending_bytes_ -= call.bytes;
  sort_bytes_ -= call.sort_bytes();
  if (call.stage == Stage::unsorted) unsorted_bytes_ -= call.sort_bytes();
  if (has_failed && !call.done) ++failed_[static_cast<size_t>(call.method)];
  if (streams_requests(call.method)) {
    stream_ended_(call.id);
  } else if (call.requester && call.method != Method::probe) {
    replica::RequestInfo info =
        info_of_call(call, first_key(call.request), call.bytes - kCallOverheadBytes + response_bytes);
    // Waiting for a lock is not a slow request.
    if (call.extension != nullptr) info.received = host_.now().monotonic;
    host_.replica().observe(info, host_.now());
  }
  return owned;
}

void Calls::end(Call& call, Outcome outcome) {
  const std::unique_ptr<Call> owned = release(call, outcome.error != Error::ok, outcome.response.size());
  Outbox& outbox = host_.outbox();
  if (call.done) return call.done(std::move(outcome));
  if (!outcome.message.empty())
    return outbox.finish(call.id, code_of(outcome.error), std::move(outcome.message));
  if (outcome.error != Error::ok || info_of(call.method).streaming != Streaming::none) {
    return outbox.finish(call.id, outcome.error);
  }
  outbox.reply(call.id, std::move(outcome.response));
}

void Calls::end_unimplemented(Call& call, std::string_view text) {
  if (call.done) return end(call, {Error::malformed_request});
  host_.outbox().finish(call.id, GrpcCode::unimplemented, std::string(text));
  release(call, true, 0);
}

void Calls::finish(CallId id, Outcome outcome) {
  if (Call* call = find(id)) end(*call, std::move(outcome));
}

// Ends a call at any stage. No outcome: the client has gone.
void Calls::abort(Call& call, std::optional<Outcome> outcome) {
  if (call.ticket != 0) {
    const bool is_void = host_.replica().withdraw(call.ticket);
    take_ticket(call.ticket);
    if (call.is_write) ++failed_writes_;
    audit(call, is_void ? replica::AuditRecord::Result::failure : replica::AuditRecord::Result::invoked);
  }
  const CallId id = call.id;
  Extension* const extension = call.stage == Stage::open ? call.extension : nullptr;
  if (outcome) {
    end(call, std::move(*outcome));
  } else {
    release(call, false, 0);
  }
  if (extension != nullptr) extension->cancelled(id);
}

void Calls::cancel(CallId id) {
  if (Call* call = find(id)) abort(*call, std::nullopt);
}

void Calls::disconnected(uint64_t connection) {
  requesters_.erase(connection);
  blocked_.erase(connection);
}

bool Calls::is_idle() const {
  return tickets_.empty() && queued_.empty() &&
         std::none_of(confirming_.begin(), confirming_.end(),
                      [this](const auto& entry) { return find(entry.second) != nullptr; });
}

void Calls::add_to(ServiceStats& stats) const {
  stats.calls = opened_;
  stats.failed_calls = failed_;
  stats.failed_writes = failed_writes_;
  stats.pending_writes = std::count_if(tickets_.begin(), tickets_.end(),
                                       [](const auto& entry) { return entry.second->is_write; });
  stats.pending_calls = std::count_if(calls_.begin(), calls_.end(),
                                      [](const auto& entry) { return entry.second->stage != Stage::open; });
}

}  // namespace paddock::etcd
