#include "server/etcd/keep_alives.h"

#include <utility>

#include "protocol/etcd/codec.h"

namespace paddock::etcd {
namespace {

constexpr size_t kMaxRenewalsPerBatch = 256;
constexpr size_t kMaxUnansweredRenewals = 1024;  // of a stream, before it is paused

}  // namespace

void KeepAlives::message(CallId call, std::string_view bytes) {
  const auto found = streams_.find(call);
  if (found == streams_.end()) return;
  LeaseKeepAliveRequest request;
  if (const Error error = decode(bytes, request); error != Error::ok) return end(call, {error});
  Stream& stream = found->second;
  unsent_.push_back({call, stream.answered + stream.responses.size(), request.id});
  stream.responses.push_back({.id = request.id, .ttl = -1});
  if (stream.responses.size() >= kMaxUnansweredRenewals && !std::exchange(stream.is_paused, true)) {
    host_.outbox().pause(call);
  }
  host_.observe(call, {}, insight::Kind::read, bytes.size());
}

void KeepAlives::half_close(CallId call) {
  const auto found = streams_.find(call);
  if (found == streams_.end()) return;
  found->second.is_half_closed = true;
  if (found->second.responses.empty()) end(call, {});
}

void KeepAlives::end(CallId call, Outcome outcome) {
  if (streams_.erase(call) > 0) host_.finish(call, std::move(outcome));
}

void KeepAlives::fail(const Batch& batch, const Outcome& outcome) {
  for (const Renewal& renewal : batch) end(renewal.call, outcome);
}

bool KeepAlives::has_work() const {
  return !unsent_.empty() && host_.can_serve() && host_.replica().server().has_leader;
}

void KeepAlives::work() {
  if (!has_work()) return;
  Batch questions;
  Batch writes;
  for (size_t taken = 0; taken < kMaxRenewalsPerBatch && !unsent_.empty(); ++taken) {
    Renewal renewal = unsent_.front();
    unsent_.pop_front();
    if (!streams_.contains(renewal.call)) continue;
    if (const Error error = host_.authorize(renewal.call, LeaseStatus{renewal.lease}); error != Error::ok) {
      end(renewal.call, {error});
      continue;
    }
    const Lease* lease = host_.store().leases().find(renewal.lease);
    // A write would extend a final lease.
    if (lease != nullptr && lease->is_long() && !lease->record.is_final) renewal.needs_write = true;
    (renewal.needs_write ? writes : questions).push_back(renewal);
  }
  send(questions);
  send(writes);
}

void KeepAlives::send(Batch& batch) {
  if (batch.empty()) return;
  replica::FrontEndHost& replica = host_.replica();
  if (has_foreign_leader(replica.server())) return fail(batch, unsupported_leader());
  const bool is_write = batch.front().needs_write;
  std::vector<int64_t> numbers;
  if (!is_write) numbers.push_back(static_cast<int64_t>(Question::renew));
  for (const Renewal& renewal : batch) numbers.push_back(renewal.lease);
  const replica::Ticket ticket =
      is_write ? replica.submit(encode_proposal(Operation::renew, {}, encode_numbers(numbers)),
                                replica::OnFailover::resubmit)
               : replica.ask_leader(encode_numbers(numbers));
  sent_[ticket] = std::move(batch);
}

KeepAlives::Batch KeepAlives::take(replica::Ticket ticket) {
  auto entry = sent_.extract(ticket);
  return entry ? std::move(entry.mapped()) : Batch();
}

void KeepAlives::answered(replica::Ticket ticket, std::optional<std::string_view> answer) {
  Batch batch = take(ticket);
  if (!answer) return fail(batch, unsupported_leader());
  const std::vector<int64_t> ttls = decode_numbers(*answer);
  for (size_t i = 0; i < batch.size(); ++i) {
    if (ttls.size() != batch.size()) {
      refused_.push_back(batch[i]);
    } else if (ttls[i] < 0) {
      batch[i].needs_write = true;
      unsent_.push_back(batch[i]);
    } else {
      resolve(batch[i], ttls[i]);
    }
  }
}

void KeepAlives::request_ended(replica::Ticket ticket, ErrorCode code) {
  const Batch batch = take(ticket);
  if (code == ErrorCode::unimplemented) return fail(batch, unsupported_leader());
  if (code != ErrorCode::ok && code != kRefusalNotReady) return fail(batch, {error_of_refusal(code)});
  for (const Renewal& renewal : batch) {
    if (code != ErrorCode::ok || !host_.store().is_ready()) {
      refused_.push_back(renewal);
      continue;
    }
    const Lease* lease = host_.store().leases().find(renewal.lease);
    resolve(renewal, lease == nullptr || lease->record.is_final ? 0 : lease->record.ttl_s);
  }
}

void KeepAlives::resolve(const Renewal& renewal, int64_t ttl_s) {
  const auto found = streams_.find(renewal.call);
  if (found == streams_.end()) return;
  Stream& stream = found->second;
  stream.responses[renewal.number - stream.answered].ttl = ttl_s;
  for (; !stream.responses.empty() && stream.responses.front().ttl >= 0; ++stream.answered) {
    stream.responses.front().header = host_.response_header();
    host_.outbox().send(renewal.call, encode(stream.responses.front()));
    stream.responses.pop_front();
  }
  if (stream.is_half_closed && stream.responses.empty()) return end(renewal.call, {});
  if (stream.responses.size() < kMaxUnansweredRenewals / 2 && std::exchange(stream.is_paused, false)) {
    host_.outbox().resume(renewal.call);
  }
}

void KeepAlives::server_changed() {
  if (!has_foreign_leader(host_.replica().server())) return;
  for (const auto& [ticket, batch] : std::exchange(sent_, {})) {
    host_.replica().withdraw(ticket);
    fail(batch, unsupported_leader());
  }
}

void KeepAlives::tick() {
  unsent_.insert(unsent_.end(), refused_.begin(), refused_.end());
  refused_.clear();
  std::erase_if(unsent_, [this](const Renewal& renewal) { return !streams_.contains(renewal.call); });
}

}  // namespace paddock::etcd
