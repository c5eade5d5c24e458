#include "server/replica/requests/read_rounds.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/client/freshness.h"
#include "protocol/client/multi.h"
#include "server/replica/requests/long_reads.h"
#include "server/replica/sessions/session_ids.h"

namespace paddock::replica {
namespace {

using client::OpCode;
using Kind = WaitingRequest::Kind;

// It is logged and committed like any other, needs no right, and leaves nothing behind.
std::string change_nothing() {
  std::string body;
  jute::Writer writer(body);
  client::encode_multi(writer, {});
  return body;
}

// Whether `header` is of the transaction that this request has become. The leader ends a silent session with
// cxid 0.
bool is_of(const WaitingRequest& request, const txn::TxnHeader& header) {
  const bool closes = header.type == static_cast<int32_t>(OpCode::close_session);
  return request.kind == Kind::write && request.asked.xid.value == header.cxid &&
         (!closes || request.asked.type == OpCode::close_session);
}

}  // namespace

ReadRounds::ReadRounds(ReplicaState& replica, ReadPath& reads, Random random)
    : replica_(replica), reads_(reads), last_number_(static_cast<uint32_t>(random.next())) {}

bool ReadRounds::concerns(OpCode type) {
  switch (type) {
    case OpCode::exists:
    case OpCode::get_data:
    case OpCode::get_acl:
    case OpCode::get_children:
    case OpCode::get_children2:
    case OpCode::multi_read:
    case OpCode::get_ephemerals:
    case OpCode::get_all_children_number:
      return true;
    default:
      return false;
  }
}

void ReadRounds::hold(ClientConnection& connection, const Asked& asked, std::string_view body) {
  WaitingRequest read{Kind::unproven, asked, std::string(body), connection.identities};
  read.takes_long = takes_long(*replica_.state, asked.type, body);
  read.round = wanted_ = asked_ + 1;
  if (std::exchange(connection.read_round, wanted_) != wanted_) waiting_.push_back({wanted_, connection.id});
  replica_.clients.push(connection, std::move(read));
}

void ReadRounds::ask(Now now) {
  if (replica_.service == nullptr || replica_.service->is_read_only()) return;
  if (std::exchange(service_, replica_.services_ended) != replica_.services_ended) {
    under_way_.clear();
    asked_ = over_;
  }
  if (asked_ == wanted_) return;
  // Transactions are synced to disks: the reads that come while one is under way share the next.
  if (!replica_.syncs_are_proof && !under_way_.empty()) return;
  asked_ = wanted_;
  under_way_.push_back(asked_);
  submit(now);
}

void ReadRounds::submit(Now now) {
  static const std::string transaction = change_nothing();
  Submission question;
  question.connection = kReadRound;
  question.session = round_session(replica_.options.engine.self);
  question.cxid = Xid{static_cast<int32_t>(++last_number_ & INT32_MAX)};
  question.type = replica_.syncs_are_proof ? OpCode::sync : OpCode::multi;
  question.body = replica_.syncs_are_proof ? client::proof_question() : transaction;
  replica_.service->submit(question, now);
}

void ReadRounds::answered(Instant now) {
  if (under_way_.empty()) return;
  over_ = under_way_.front();
  under_way_.pop_front();
  while (!waiting_.empty() && waiting_.front().round <= over_) {
    const ConnectionId id = waiting_.front().connection;
    waiting_.pop_front();
    if (ClientConnection* const connection = replica_.clients.find(id)) release(*connection, over_, now);
  }
}

void ReadRounds::release(ClientConnection& connection, uint64_t round, Instant now) {
  for (WaitingRequest& request : connection.waiting) {
    if (request.round > round) break;
    if (request.kind == Kind::unproven) request.kind = Kind::read;
  }
  reads_.serve_waiting(connection, now);
}

void ReadRounds::before(const txn::TxnHeader& header, Instant now) {
  ClientConnection* const connection = replica_.clients.serving(SessionId{header.session_id});
  if (connection == nullptr || connection->waiting.empty()) return;
  auto& waiting = connection->waiting;
  if (waiting.front().kind != Kind::unproven) return;
  const auto write = std::ranges::find_if(waiting, [](const WaitingRequest& request) {
    return request.kind == Kind::write || request.kind == Kind::unanswered;
  });
  if (write == waiting.end() || !is_of(*write, header)) return;
  for (auto request = waiting.begin(); request != write; ++request) {
    if (request->kind == Kind::unproven) request->kind = Kind::read;
  }
  reads_.serve_waiting(*connection, now);
}

}  // namespace paddock::replica
