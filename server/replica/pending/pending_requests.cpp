#include "server/replica/pending/pending_requests.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/base/check.h"
#include "server/replica/api/session_ids.h"

namespace paddock::replica {
namespace {

using client::OpCode;

size_t window_bytes_of(const Request& request) {
  constexpr size_t kHeadBytes = 20;
  return kHeadBytes + request.body.size() + (request.identities ? forwarded_bytes(*request.identities) : 0);
}

// The leader expires a session with cxid 0, which a client may also use as an xid.
bool is_transaction_of(const Request& write, const txn::TxnHeader& header) {
  const bool closes = header.type == static_cast<int32_t>(OpCode::close_session);
  return write.session.value == header.session_id && write.cxid.value == header.cxid &&
         (!closes || write.type == OpCode::close_session || write.type == kRestoreStep);
}

}  // namespace

// An entry keeps only the length of `request.body`, because a short string moves with the entry.
Request PendingRequests::Entry::with_body() const {
  const std::string_view kept = packet.empty() ? std::string_view(body) : packet.view();
  PADDOCK_CHECK(kept.size() >= request.body.size(), "the body of a pending request was not kept");
  Request whole = request;
  whole.body = kept.substr(kept.size() - request.body.size());
  return whole;
}

void PendingRequests::Entry::abandon() {
  origin.owner = nullptr;
  request.body = {};
  std::string().swap(body);
  packet = {};
}

Origin PendingRequests::Lane::take_if_matches(const txn::TxnHeader& header) {
  if (entries.empty() || !is_transaction_of(entries.front().request, header)) return {};
  const Origin origin = entries.front().origin;
  bytes -= entries.front().bytes;
  entries.pop_front();
  return origin;
}

PendingRequests::Entries PendingRequests::Lane::take_all() {
  bytes = 0;
  doubted_epoch.reset();
  return std::exchange(entries, {});
}

PendingRequests::PendingRequests(const ServerState& server, size_t window_bytes, bool standalone,
                                 uint32_t random)
    : server_(server),
      window_bytes_(window_bytes),
      standalone_(standalone),
      session_(front_end_session(server.self, random)) {}

// --- Ordered writes, syncs and the steps of a restore

void PendingRequests::send(Origin origin, Request request, OnFailover policy, Now now) {
  PADDOCK_CHECK(route_ != nullptr && policy != OnFailover::resubmit, "a {} cannot be sent now",
                client::name_of(request.type));
  Lane& lane = request.type == kRestoreStep ? restore_ : ordered_;
  const bool is_sync = request.type == OpCode::sync;
  PADDOCK_CHECK(is_sync || !lane.doubted_epoch, "a write would overtake the writes that are in doubt");
  Bytes packet = route_->send(request, now);
  Entry& entry = (is_sync ? syncs_ : lane.entries).emplace_back(Entry{origin, policy, std::move(request)});
  if (!is_sync && !standalone_) lane.bytes += entry.bytes = window_bytes_of(entry.request);
  if (policy == OnFailover::drop || standalone_) {
    entry.request.body = {};
  } else if (packet.empty()) {
    entry.body = entry.request.body;
  } else {
    entry.packet = std::move(packet);
  }
}

size_t PendingRequests::adopt(SessionId session, Origin origin) {
  size_t adopted = 0;
  for (Entry& entry : ordered_.entries) {
    if (entry.request.session != session || entry.origin.owner == nullptr) continue;
    entry.origin = origin;
    ++adopted;
  }
  return adopted;
}

void PendingRequests::forget(const RequestOwner& owner) {
  for (Entries* entries : {&ordered_.entries, &restore_.entries, &syncs_, &unsent_syncs_}) {
    for (Entry& entry : *entries) {
      if (entry.origin.owner == &owner) entry.abandon();
    }
  }
  if (route_ != nullptr) return;
  // Without a leader, a full window would stay full, and read-only mode could not reject large writes.
  for (Entry& entry : ordered_.entries) {
    if (entry.origin.owner == nullptr) ordered_.bytes -= std::exchange(entry.bytes, 0);
  }
}

// --- Independent writes and questions

Ticket PendingRequests::enqueue(RequestOwner& owner, std::string body, OnFailover policy) {
  PADDOCK_CHECK(policy == OnFailover::resubmit || policy == OnFailover::drop,
                "an independent write has no order, and must not be repeated");
  const Ticket ticket = ++last_ticket_;
  const Request request{session_, Xid{static_cast<int32_t>(ticket & INT32_MAX)}, kFrontEndRequest, body};
  independent_bytes_ += body.size();
  queued_.push_back({{&owner, ticket}, policy, request, std::move(body), {}, request.body.size()});
  return ticket;
}

Ticket PendingRequests::ask(RequestOwner& owner, std::string question) {
  const Ticket ticket = kQuestion | ++last_ticket_;
  const Request request{session_, Xid{}, OpCode::sync, question};
  unsent_syncs_.push_back({{&owner, ticket}, OnFailover::repeat, request, std::move(question)});
  return ticket;
}

bool PendingRequests::withdraw(Ticket ticket) {
  if (ticket > kQuestion) {
    for (Entries* entries : {&syncs_, &unsent_syncs_}) {
      for (Entry& entry : *entries) {
        if (entry.request.session == session_ && entry.origin.tag == ticket) entry.abandon();
      }
    }
    return true;
  }
  for (Entries* entries : {&queued_, &independent_.entries}) {
    const auto found = std::partition_point(entries->begin(), entries->end(),
                                            [&](const Entry& entry) { return entry.origin.tag < ticket; });
    if (found == entries->end() || found->origin.tag != ticket || found->origin.owner == nullptr) continue;
    independent_bytes_ -= found->bytes;
    found->abandon();
    return entries == &queued_;
  }
  return false;
}

void PendingRequests::flush(Now now) {
  send_queued(now);
  if (unsent_syncs_.empty()) return;
  if (route_ != nullptr) return send_syncs(now);
  // Questions that have timed out would otherwise accumulate during an outage.
  const auto is_withdrawn = [](const Entry& entry) { return entry.origin.owner == nullptr; };
  unsent_syncs_.erase(std::remove_if(unsent_syncs_.begin(), unsent_syncs_.end(), is_withdrawn),
                      unsent_syncs_.end());
}

// On the leader, sending calls FrontEnd::plan(), which may enqueue more.
void PendingRequests::send_queued(Now now) {
  for (; !queued_.empty(); queued_.pop_front()) {
    if (queued_.front().origin.owner == nullptr) continue;
    if (is_delayed_) return;
    if (!server_.can_submit || independent_.doubted_epoch || independent_.bytes >= window_bytes_) return;
    const Entry& entry = independent_.entries.emplace_back(std::move(queued_.front()));
    queued_.front().abandon();
    independent_.bytes += entry.bytes;
    route_->send(entry.with_body(), now);
  }
}

void PendingRequests::send_syncs(Now now) {
  for (size_t left = unsent_syncs_.size(); left > 0; --left) {
    Entry entry = std::move(unsent_syncs_.front());
    unsent_syncs_.pop_front();
    if (entry.origin.owner == nullptr) continue;
    if (entry.request.session == session_ && !server_.can_submit) {
      unsent_syncs_.push_back(std::move(entry));
    } else if (Request sync = entry.with_body(); entry.origin.owner->resubmits(entry.origin.tag, sync, now)) {
      route_->send(syncs_.emplace_back(std::move(entry)).with_body(), now);
    }
  }
}

// --- Results

Origin PendingRequests::match(const txn::TxnHeader& header) {
  if (header.session_id == kRestoring.value) return restore_.take_if_matches(header);
  if (header.session_id == session_.value) {
    const size_t bytes = independent_.bytes;
    const Origin origin = independent_.take_if_matches(header);
    if (origin.owner != nullptr) independent_bytes_ -= bytes - independent_.bytes;
    return origin;
  }
  // In a later epoch, an equal cxid proves nothing: some clients restart their xids on every connection.
  if (ordered_.doubted_epoch && Zxid{header.zxid}.epoch() > *ordered_.doubted_epoch) return {};
  return ordered_.take_if_matches(header);
}

// A faulty leader may answer a sync that nobody has sent.
void PendingRequests::sync_answered(std::string_view answer, Now now) {
  if (syncs_.empty()) return;
  const Origin origin = syncs_.front().origin;
  syncs_.pop_front();
  if (origin.owner != nullptr) origin.owner->synced(origin.tag, answer, now);
}

bool PendingRequests::is_idle() const {
  return route_ == nullptr || (ordered_.entries.empty() && syncs_.empty() &&
                               (independent_.entries.empty() || independent_.doubted_epoch.has_value()));
}

// --- Failover

void PendingRequests::lose(Entry& entry, Now now) {
  const Origin origin = entry.origin;
  if (origin.owner == nullptr) return;
  if (entry.request.type == kFrontEndRequest) independent_bytes_ -= entry.bytes;
  entry.abandon();
  origin.owner->lost(origin.tag, entry.request, now);
}

// The entries stay in the lane meanwhile, because an owner may withdraw one request when it hears of another.
void PendingRequests::lose_all(Lane& lane, Now now) {
  for (Entry& entry : lane.entries) lose(entry, now);
  lane.take_all();
}

void PendingRequests::role_ended(bool is_transfer, Now now) {
  PADDOCK_CHECK(route_ != nullptr, "a role ends that has not begun");
  route_ = nullptr;
  is_transfer_ = is_transfer;
  for (Lane* lane : {&ordered_, &independent_}) {
    if (!lane->entries.empty() && !lane->doubted_epoch) lane->doubted_epoch = epoch_;
  }
  for (; !syncs_.empty(); syncs_.pop_back()) unsent_syncs_.push_front(std::move(syncs_.back()));
  // An owner may append entries from lost(). That invalidates iterators, but no pointers.
  std::vector<Entry*> dropped;
  for (Entries* entries : {&ordered_.entries, &independent_.entries, &queued_, &unsent_syncs_}) {
    for (Entry& entry : *entries) {
      if (entry.policy == OnFailover::drop) dropped.push_back(&entry);
    }
  }
  for (Entry* entry : dropped) lose(*entry, now);
  lose_all(restore_, now);
}

void PendingRequests::snapshot_began(Now now) {
  PADDOCK_CHECK(route_ == nullptr, "a snapshot begins within a role");
  lose_all(ordered_, now);
  lose_all(independent_, now);
}

// Rule "writes in flight". A Paddock leader drops its links and its queue before it leads another epoch.
PendingRequests::Verdict PendingRequests::role_began(Route& route, ServerId leader) {
  const bool is_same_epoch = server_.epoch <= epoch_;
  const bool has_led_or_leads = leader_ == server_.self || leader == server_.self;
  const bool has_no_queue =
      leader_.value >= 0 && leader.value >= 0 && (leader != leader_ || server_.can_submit);
  const bool is_new_leader = is_transfer_ || (!is_same_epoch && (has_led_or_leads || has_no_queue));
  route_ = &route;
  leader_ = leader;
  epoch_ = server_.epoch;
  is_transfer_ = false;
  return {is_new_leader, is_same_epoch};
}

void PendingRequests::resolve(Verdict verdict, Now now) {
  if (ordered_.doubted_epoch) verdict.is_new_leader ? resubmit_ordered(now) : lose_all(ordered_, now);
  send_syncs(now);
  if (!independent_.doubted_epoch) return;
  if (!server_.can_submit) return lose_all(independent_, now);
  if (verdict.is_new_leader || independent_.entries.empty()) return requeue_independent();
  // The leader lets no sync overtake a request of the same session.
  send({this, 0}, {session_, Xid{}, OpCode::sync}, OnFailover::drop, now);
}

// The epoch is the same, so the leader may still read a request from its old connection.
void PendingRequests::synced(uint64_t, std::string_view, Now now) {
  if (independent_.doubted_epoch) lose_all(independent_, now);
}

void PendingRequests::resubmit_ordered(Now now) {
  Entries writes = ordered_.take_all();
  for (const Entry& write : writes) {
    if (write.origin.owner != nullptr) write.origin.owner->review(write.origin.tag, write.with_body());
  }
  for (const Entry& write : writes) {
    if (write.origin.owner == nullptr) continue;
    Request request = write.with_body();
    if (write.origin.owner->resubmits(write.origin.tag, request, now))
      send(write.origin, std::move(request), write.policy, now);
  }
}

void PendingRequests::requeue_independent() {
  for (Entries writes = independent_.take_all(); !writes.empty(); writes.pop_back())
    queued_.push_front(std::move(writes.back()));
}

}  // namespace paddock::replica
