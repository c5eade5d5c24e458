#include "server/replica/leader/write_pipeline.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/client/freshness.h"
#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "protocol/quorum/records.h"
#include "server/replica/api/session_ids.h"
#include "znode/writes/txn_size.h"

namespace paddock::replica {
namespace {

using client::OpCode;

// A linearizable read needs only what is committed. An Apache follower stops responding if a sync returns
// before the writes that it has sent earlier, so the syncs of its clients always wait.
bool awaits_writes(const Submission& sync) {
  const bool is_from_us = sync.from == kOwnClients || is_round(sync.session);
  return !is_from_us || sync.body != client::proof_question();
}

// The preparer refuses a malformed body.
znode::ReconfigAnswer answer_to_reconfig(const zab::Engine& engine, std::string_view body, Zxid zxid) {
  const auto asked = jute::decoded<client::ReconfigRequest>(body);
  if (!asked) return {};
  const zab::ReconfigRequest order{asked->joining.copy(), asked->leaving.copy(), asked->new_members.copy(),
                                   asked->config_id};
  const zab::ReconfigPlan plan = engine.status().plan_reconfig(order, zxid);
  if (plan.err != ErrorCode::ok) return {plan.err, {}};
  // Every vote carries the configuration. The other half of the message is left for the lineage.
  std::string text = plan.membership.to_text();
  if (text.size() > quorum::kMaxElectionMessage / 2) return {ErrorCode::bad_arguments, {}};
  return {ErrorCode::ok, std::move(text)};
}

class ReservedProposer final : public Proposer {
 public:
  ReservedProposer(const zab::Engine& engine, znode::Preparer& preparer, const znode::ReservedWrite& write)
      : engine_(engine), preparer_(preparer), write_(write) {}

  Zxid zxid() const override { return write_.zxid; }
  ErrorCode propose(std::span<const znode::ReservedChange> changes) override {
    PADDOCK_CHECK(txn_.empty(), "a front end proposes twice for one request");
    return preparer_.prepare_reserved(write_, changes, txn_);
  }
  ErrorCode propose_large(std::span<const znode::ReservedChange> changes) override {
    PADDOCK_CHECK(txn_.empty(), "a front end proposes twice for one request");
    if (engine_.status().paddock_learners().size() != engine_.status().metrics().learners)
      return ErrorCode::operation_timeout;
    znode::ReservedWrite large = write_;
    large.may_be_large = true;
    return preparer_.prepare_reserved(large, changes, txn_);
  }
  ErrorCode reconfigure(const zab::Membership& next) override {
    PADDOCK_CHECK(txn_.empty(), "a front end proposes twice for one request");
    const std::string members = next.to_text();
    client::ReconfigRequest order;
    order.new_members = members;
    order.config_id = next.version;
    const std::string body = jute::encoded(order);
    znode::ReconfigAnswer answer = answer_to_reconfig(engine_, body, write_.zxid);
    if (answer.err != ErrorCode::ok) return answer.err;
    answer.is_from_server = true;
    const znode::Identities server{{"super", ""}};
    znode::Prepared prepared = preparer_.prepare(
        {write_.session, write_.cxid, OpCode::reconfig, body, &server, ErrorCode::ok, &answer}, write_.zxid,
        write_.now);
    txn_ = std::move(prepared.txn);
    return prepared.err;
  }
  std::string take_txn(ErrorCode refusal) {
    if (!txn_.empty()) return std::move(txn_);
    const txn::TxnHeader header{write_.session.value, write_.cxid.value, write_.zxid.value, write_.now.ms,
                                static_cast<int32_t>(OpCode::error)};
    return txn::encode_txn({header, txn::ErrorTxn{static_cast<int32_t>(refusal)}, std::nullopt});
  }

 private:
  const zab::Engine& engine_;
  znode::Preparer& preparer_;
  const znode::ReservedWrite write_;
  std::string txn_;
};

}  // namespace

void WritePipeline::submit(const Submission& submission, Now now) {
  if (submission.type == kRestoreStep) {
    restore_.add(submission, now);
    return restore(now);
  }
  note_session(submission, now);
  if (held_.empty() && is_open() && has_room_for(submission.type)) return propose(submission, now);
  if (is_open() && submission.type == OpCode::sync && may_overtake(submission))
    return propose(submission, now);
  if (is_open() && submission.type != OpCode::sync) ++delayed_;
  held_.push_back({submission, std::string(submission.body)});
}

// An operator must be able to connect while the disks are behind.
bool WritePipeline::has_room_for(OpCode type) const {
  const bool is_of_session = type == OpCode::create_session || type == OpCode::close_session;
  return is_of_session ? proposed_bytes_ < window_bytes_ : has_room();
}

// A sync adds nothing to the window. It stays behind the requests of its session, and behind the earlier
// syncs of its server, which are matched by their order. If it awaits writes, it also stays behind those of
// its server. The leader's own sync only confirms the leadership.
bool WritePipeline::may_overtake(const Submission& sync) const {
  if (sync.from == SessionOwner{}) return true;
  const bool is_behind_writes = awaits_writes(sync);
  return std::ranges::none_of(held_, [&](const Held& held) {
    const Submission& earlier = held.submission;
    return earlier.session == sync.session ||
           (earlier.from == sync.from && (is_behind_writes || earlier.type == OpCode::sync));
  });
}

bool WritePipeline::is_holding(SessionId session) const {
  return std::ranges::any_of(held_, [&](const Held& held) { return held.submission.session == session; });
}

void WritePipeline::expire(SessionId session, Now now) {
  const znode::WriteRequest request{
      .session = session,
      .cxid = Xid{},
      .type = OpCode::close_session,
      .body = {},
      .identities = &znode::kNobody,
      .session_check = ErrorCode::ok,
  };
  const Zxid zxid = engine_.status().next_zxid();
  hand_to_engine(zxid, session, Source::expiry, preparer_.prepare(request, zxid, now.wall).txn);
}

void WritePipeline::note_session(const Submission& submission, Now now) {
  if (submission.type == OpCode::close_session) return sessions_.mark_closing(submission.session);
  if (submission.type != OpCode::create_session || is_timeout_change(submission.type, submission.cxid))
    return;
  const auto request = jute::decoded<client::CreateSessionRequest>(submission.body);
  if (!request) return;
  sessions_.grant(submission.session, request->timeout_ms, now);
  sessions_.set_owner(submission.session, submission.from);
}

void WritePipeline::resume(Now now) {
  restore(now);
  while (!held_.empty() && is_open()) {
    if (const OpCode type = held_.front().submission.type; type != OpCode::sync && !has_room_for(type)) break;
    Held held = std::move(held_.front());
    held_.pop_front();
    held.submission.body = held.body;
    // A restore has ended the session, and this transaction would revive it.
    if (is_timeout_change(held.submission.type, held.submission.cxid) &&
        !sessions_.knows(held.submission.session))
      continue;
    if (sessions_ended_) judge_anew(held.submission, now);
    propose(held.submission, now);
  }
  if (held_.empty()) sessions_ended_ = false;
}

void WritePipeline::restore(Now now) {
  while (has_room() && engine_.status().may_propose()) {
    const Zxid zxid = engine_.status().next_zxid();
    std::optional<std::string> txn = restore_.next(now);
    if (!txn) return;
    hand_to_engine(zxid, kRestoring, Source::other, std::move(*txn));
  }
}

void WritePipeline::restore_ended() {
  restore_.closed();
  sessions_ended_ = true;
}

// A restore has ended all sessions since the request was submitted, including one that it creates.
void WritePipeline::judge_anew(Submission& submission, Now now) {
  if (submission.type == OpCode::create_session) return note_session(submission, now);
  const bool has_ended = submission.session != SessionId{} && !sessions_.knows(submission.session);
  if (has_ended && submission.session_check == ErrorCode::ok)
    submission.session_check = ErrorCode::session_expired;
}

void WritePipeline::propose(const Submission& submission, Now now) {
  if (submission.type == kFrontEndRequest) return plan(submission, now);
  if (submission.type == OpCode::sync) {
    syncs_.push_back({++last_sync_, submission.from});
    if (is_front_end_session(submission.session))
      syncs_.back().answer = planner_.answer(submission.body, now);
    return engine_.request_sync(last_sync_, awaits_writes(submission));
  }
  znode::ReconfigAnswer answer;
  znode::WriteRequest request{
      .session = submission.session,
      .cxid = submission.cxid,
      .type = submission.type,
      .body = submission.body,
      .identities = submission.identities ? submission.identities.get() : &znode::kNobody,
      .session_check = submission.session_check,
  };
  const Zxid zxid = engine_.status().next_zxid();
  if (submission.type == OpCode::reconfig) {
    answer = answer_to_reconfig(engine_, submission.body, zxid);
    request.reconfig = &answer;
  }
  znode::Prepared prepared = preparer_.prepare(request, zxid, now.wall);
  for (znode::QuotaExcess& excess : prepared.excesses) excesses_.push_back(std::move(excess));
  if (prepared.exceeded) {
    const auto address = std::ranges::find(*request.identities, "ip", &znode::Identity::scheme);
    refusals_.push_back({*prepared.exceeded, address != request.identities->end() ? address->id : "none"});
  }
  hand_to_engine(zxid, submission.session, source_of(submission), std::move(prepared.txn), submission.from);
}

// A learner forwards any opcode that one of its clients sends, so the session decides who asked.
void WritePipeline::plan(const Submission& submission, Now now) {
  ReservedProposer proposer(engine_, preparer_,
                            {submission.session, submission.cxid, engine_.status().next_zxid(), now.wall});
  const ErrorCode outcome = is_front_end_session(submission.session)
                                ? planner_.plan(submission.body, proposer, now)
                                : ErrorCode::unimplemented;
  hand_to_engine(proposer.zxid(), submission.session, source_of(submission), proposer.take_txn(outcome),
                 submission.from);
}

// Ending the process costs one election. Logging the transaction would stop the ensemble.
void WritePipeline::hand_to_engine(Zxid zxid, SessionId session, Source source, std::string txn,
                                   SessionOwner from) {
  // The transaction may build on corrupt data. The role ends, and the request goes to the next leader.
  if (state_.is_corrupt() && !tolerates_corruption_) return engine_.set_condition(zab::StateSuspect{true});
  PADDOCK_CHECK(znode::txn_fits(txn.size(), state_.options()) || is_front_end_session(session),
                "{:#x} has {} bytes, which no follower accepts", zxid.value, txn.size());
  const size_t copies = counts_copies_ ? preparer_.take_touched_bytes() : 0;
  // Large ephemeral nodes must not delay the expiry of other sessions.
  const size_t bytes = txn.size() + (source == Source::expiry ? 0 : copies);
  (source == Source::expiry ? expiry_bytes_ : proposed_bytes_) += bytes;
  in_flight_.push_back({zxid, source, bytes});
  engine_.propose(zxid, Bytes(std::move(txn)), source == Source::own ? LinkId{} : LinkId{from.value});
}

void WritePipeline::applied(Zxid zxid) {
  if (in_flight_.empty()) return;  // it was inherited
  const Proposal oldest = in_flight_.front();
  PADDOCK_CHECK(oldest.zxid == zxid, "{:#x} was applied while {:#x} is the oldest one proposed", zxid.value,
                oldest.zxid.value);
  in_flight_.pop_front();
  (oldest.source == Source::expiry ? expiry_bytes_ : proposed_bytes_) -= oldest.bytes;
  preparer_.applied(zxid);
}

WritePipeline::Sync WritePipeline::synced(uint64_t id) {
  PADDOCK_CHECK(!syncs_.empty() && syncs_.front().id == id, "sync {} was confirmed out of order", id);
  Sync sync = std::move(syncs_.front());
  syncs_.pop_front();
  return sync;
}

void WritePipeline::reset() {
  preparer_.reset();
  in_flight_.clear();
  syncs_.clear();
  held_.clear();
  proposed_bytes_ = expiry_bytes_ = 0;
  restore_.reset();
  sessions_ended_ = false;
}

}  // namespace paddock::replica
