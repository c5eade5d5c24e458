#include "server/replica/leader/learner_requests.h"

#include <fmt/format.h>

#include <utility>

#include "protocol/client/records.h"
#include "protocol/jute/codec.h"
#include "protocol/quorum/records.h"
#include "server/replica/api/session_ids.h"
#include "server/replica/learner/session_sources.h"

namespace paddock::replica {
namespace {

using client::OpCode;
using quorum::PacketType;

SessionOwner owner_of(LinkId link) {
  return SessionOwner{link.value};
}

// The proposals that are missing from an earlier epoch cannot be counted.
int64_t proposals_between(Zxid earlier, Zxid later) {
  if (later <= earlier) return 0;
  return later.epoch() == earlier.epoch() ? later.value - earlier.value : int64_t{later.counter()};
}

}  // namespace

void LearnerRequests::take(const zab::FromLearner& packet, Now now) {
  if (packet.is_paddock) note_link(packet);
  if (read(packet, now)) return;
  engine_.reject_learner(
      packet.link,
      fmt::format("server {} sent a packet of type {} with {} bytes that cannot be read",
                  packet.learner.value, static_cast<int32_t>(packet.type), packet.data.size()),
      now);
}

// A learner that rejoins keeps its idle clients, so it also keeps their sessions. The engine
// has closed the old link before the new one carries a packet.
void LearnerRequests::note_link(const zab::FromLearner& packet) {
  LinkId& link = links_[packet.learner];
  if (link == packet.link) return;
  if (link != LinkId{}) sessions_.transfer(owner_of(link), owner_of(packet.link));
  link = packet.link;
}

bool LearnerRequests::read(const zab::FromLearner& packet, Now now) {
  switch (packet.type) {
    case PacketType::request:
      return request(packet, now);
    case PacketType::revalidate:
      return revalidate(packet, now);
    case PacketType::ping:
      return touch(packet, now);
    default:
      return true;
  }
}

bool LearnerRequests::request(const zab::FromLearner& packet, Now now) {
  jute::Reader reader(packet.data.view());
  quorum::ForwardedHead head;
  if (!jute::decode(reader, head)) return false;
  if (!waits_for_sync(packet, head)) submit(packet, head, reader.rest(), std::nullopt, now);
  return true;
}

void LearnerRequests::submit(const zab::FromLearner& packet, const quorum::ForwardedHead& head,
                             std::string_view body, std::optional<uint32_t> moves, Now now) {
  Submission submission;
  submission.session = SessionId{head.session_id};
  submission.cxid = Xid{head.cxid};
  submission.type = static_cast<OpCode>(head.type);
  submission.body = body;
  submission.identities = identities_of(packet.authinfo);
  submission.from = owner_of(packet.link);
  // createSession, closeSession and sync ignore the check.
  submission.session_check = check(submission.session, submission.from);
  if (submission.session_check == ErrorCode::ok && moves && *moves != sessions_.moves(submission.session))
    submission.session_check = ErrorCode::session_moved;
  if (submission.session_check == ErrorCode::ok && packet.is_paddock && packet.zxid == kMovedSessionZxid)
    submission.session_check = ErrorCode::session_moved;
  if (submission.type == OpCode::create_session) {
    if (const auto created = jute::decoded<client::CreateSessionRequest>(body))
      note_report(packet, submission.session, created->timeout_ms, now);
  }
  if (submission.type == OpCode::sync) timeouts_.confirm(submission.session, submission.from, now);
  writes_.submit(submission, now);
}

bool LearnerRequests::waits_for_sync(const zab::FromLearner& packet, const quorum::ForwardedHead& head) {
  const bool is_sync = static_cast<OpCode>(head.type) == OpCode::sync;
  if (!is_sync && !orders_.contains(packet.link)) return false;
  Order& order = orders_[packet.link];
  if (order.holds && (!is_sync || !order.behind.empty())) {
    order.behind.push_back({packet, sessions_.moves(SessionId{head.session_id})});
    return true;
  }
  if (is_sync) {
    ++order.syncs;
    order.holds = order.holds || !packet.is_paddock || packet.zxid == zab::kForeignSync;
  }
  return false;
}

// An unknown session may be local to the learner, unless it began here. Local sessions do not move.
ErrorCode LearnerRequests::check(SessionId session, SessionOwner owner) {
  const bool may_be_local = options_.local_sessions && !sessions_.knows(session) &&
                            !ended_.contains(session) && !began_at(session, options_.self);
  return may_be_local ? ErrorCode::ephemeral_on_local_session : sessions_.check(session, owner);
}

SharedIdentities LearnerRequests::identities_of(const Bytes& authinfo) {
  if (identities_ && authinfo == authinfo_) return identities_;
  znode::Identities identities;
  if (const auto ids = jute::decoded<jute::Vector<client::Id>>(authinfo.view())) {
    for (const client::Id& id : *ids) identities.push_back({id.scheme.str(), id.id.str()});
  }
  authinfo_ = authinfo;
  identities_ = std::make_shared<const znode::Identities>(std::move(identities));
  return identities_;
}

bool LearnerRequests::revalidate(const zab::FromLearner& packet, Now now) {
  const auto asked = jute::decoded<quorum::SessionTimeout>(packet.data.view());
  if (!asked) return false;
  const SessionId session{asked->session_id};
  const bool is_valid = timeouts_.resume(session, owner_of(packet.link), asked->timeout_ms, now);
  if (is_valid) note_report(packet, session, asked->timeout_ms, now);
  // An Apache learner gives its client the timeout without a sync.
  if (!packet.is_paddock) timeouts_.confirm(session, owner_of(packet.link), now);
  revalidations_[session].push_back({packet.link, packet.zxid, is_valid});
  answer_revalidations(session);
  return true;
}

void LearnerRequests::answer_revalidations(SessionId session) {
  const auto found = revalidations_.find(session);
  if (found == revalidations_.end() || sessions_.is_timeout_changing(session)) return;
  for (const Revalidate& asked : found->second) {
    const quorum::SessionValid answer{session.value, asked.is_valid && sessions_.knows(session)};
    engine_.send_to_learner(asked.link, PacketType::revalidate, asked.zxid, Bytes(jute::encoded(answer)));
  }
  revalidations_.erase(found);
}

// The answer names the last proposal at the time of the PING.
bool LearnerRequests::touch(const zab::FromLearner& packet, Now now) {
  heard_[packet.learner] = {packet.zxid, proposals_between(packet.zxid, engine_.status().last_proposed()),
                            now.monotonic};
  jute::Reader reader(packet.data.view());
  for (quorum::SessionTimeout touched; !reader.at_end() && jute::decode(reader, touched);) {
    const SessionId session{touched.session_id};
    if (sessions_.touch(session, touched.timeout_ms, now))
      note_report(packet, session, touched.timeout_ms, now);
  }
  if (packet.pinged_at) reports_.reported(packet.link, *packet.pinged_at, now.monotonic);
  return reader.ok();
}

// Other learners answer their clients until syncLimit, so waiting for their reports would not protect them.
void LearnerRequests::note_report(const zab::FromLearner& packet, SessionId session, int32_t timeout_ms,
                                  Now now) {
  if (packet.pinged_at) reports_.touched(packet.link, session, timeout_ms, now.monotonic);
}

std::optional<int64_t> LearnerRequests::behind(ServerId observer, Instant now) const {
  constexpr int64_t kOverdueMs = 1000;
  const auto found = heard_.find(observer);
  if (found == heard_.end()) return std::nullopt;
  const Heard& heard = found->second;
  const bool is_overdue = now >= heard.at.plus_ms(kOverdueMs + options_.beat_ms);
  return is_overdue ? proposals_between(heard.has, engine_.status().last_proposed()) : heard.behind;
}

void LearnerRequests::synced(SessionOwner learner, std::string answer, Now now) {
  const LinkId link{learner.value};
  const Bytes data = answer.empty() ? Bytes() : Bytes(std::move(answer));
  engine_.send_to_learner(link, PacketType::sync, Zxid{}, data);
  const auto order = orders_.find(link);
  if (order == orders_.end() || --order->second.syncs > 0) return;
  std::deque<Order::Held> behind = std::move(order->second.behind);
  orders_.erase(order);
  // The requests after the next sync continue to wait.
  while (!behind.empty()) {
    const Order::Held held = std::move(behind.front());
    behind.pop_front();
    jute::Reader reader(held.packet.data.view());
    quorum::ForwardedHead head;
    if (!jute::decode(reader, head)) continue;  // it was decoded before
    const bool is_sync = static_cast<OpCode>(head.type) == OpCode::sync;
    if (is_sync) orders_[link] = {1, true, std::exchange(behind, {})};
    submit(held.packet, head, reader.rest(), held.moves, now);
  }
}

}  // namespace paddock::replica
