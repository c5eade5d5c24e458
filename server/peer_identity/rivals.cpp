#include "server/peer_identity/rivals.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "protocol/quorum/address_check.h"

namespace paddock::peer_identity {

// A server connects before a reconfiguration adds it, and need not send another notification afterwards.
void Rivals::set_connected(ServerId server, std::optional<int64_t> instance, const std::string& source) {
  Member& member = members_[server];
  member.connected = instance;
  member.source = source;
  if (!instance && !context_.members.contains(server)) members_.erase(server);
}

void Rivals::set_leader(std::optional<ServerId> leader) {
  if (std::exchange(leader_, leader) != leader) displaced_.reset();
}

// This server can follow a restarted leader before that leader's call arrives. The call then brings a vote
// from before the election, so only a process that keeps looking is not the leader.
void Rivals::note_looking(ServerId server) {
  if (displaced_ && leader_ == server && context_.now >= displaced_->since.plus_ms(kOldVoteMs))
    displaced_->looked_at = context_.now;
}

void Rivals::note_leader_ping() {
  if (displaced_) displaced_->seen_at = displaced_->looked_at;
}

bool Rivals::take_caller(const Caller& caller) {
  constexpr size_t kMaxChallengers = 4;
  const auto found = members_.find(caller.hello.server);
  const auto known = context_.members.find(caller.hello.server);
  if (found == members_.end() || known == context_.members.end() || known->second.empty()) return false;
  Member& member = found->second;
  if (!member.connected) return false;
  // The oldest calls again if it still runs.
  if (member.challengers.size() >= kMaxChallengers) {
    abandon(member.challengers.front());
    member.challengers.pop_front();
  }
  member.challengers.push_back({caller, *member.connected, context_.now.plus_ms(kHoldMs)});
  context_.decide(ReadFirstMessage{caller.call});
  return true;
}

void Rivals::abandon(const Challenger& challenger) {
  if (challenger.probe) context_.decide(CancelProbe{*challenger.probe});
  if (challenger.stage == Stage::waiting) context_.decide(Dismiss{challenger.caller.call, {}});
}

std::optional<ServerId> Rivals::claimed_by(CallId call) const {
  const auto is_unidentified = [&](const Challenger& each) {
    return each.caller.call == call && !each.instance;
  };
  for (const auto& [server, member] : members_) {
    if (std::ranges::any_of(member.challengers, is_unidentified)) return server;
  }
  return std::nullopt;
}

void Rivals::identify(CallId call, std::optional<int64_t> instance) {
  const ServerId server = claimed_by(call).value_or(ServerId{});
  Member& member = members_.at(server);
  const auto challenger = std::ranges::find_if(
      member.challengers, [&](const Challenger& each) { return each.caller.call == call; });
  if (!instance || *instance == challenger->rival) {
    context_.admit(challenger->caller);
    member.challengers.erase(challenger);
    return;
  }
  challenger->instance = instance;
  challenger->probe = context_.start_probe(server);
  // A busy member answers late, and must not lose its place each time.
  if (member.refused && member.refused->instance == *instance) challenger->admit_by.reset();
}

void Rivals::forget(ServerId server) {
  if (leader_ == server) displaced_.reset();
  const auto entry = members_.extract(server);
  if (!entry) return;
  for (const Challenger& each : entry.mapped().challengers) abandon(each);
  set_connected(server, entry.mapped().connected, entry.mapped().source);
}

void Rivals::take_probe_result(ProbeId probe, const Result<int64_t>& found) {
  for (auto& [server, member] : members_) {
    const auto challenger =
        std::ranges::find_if(member.challengers, [&](const Challenger& each) { return each.probe == probe; });
    if (challenger != member.challengers.end() && judge(member, *challenger, found))
      member.challengers.erase(challenger);
  }
}

bool Rivals::judge(Member& member, Challenger& challenger, const Result<int64_t>& found) {
  const ServerId server = challenger.caller.hello.server;
  const bool has_lost = found && *found == challenger.rival;
  if (!has_lost) {
    const bool displaces = found && *found == challenger.instance && member.connected == challenger.rival;
    if (displaces && leader_ == server && !displaced_)
      displaced_ = DisplacedLeader{member.source, context_.now};
    if (member.refused && member.refused->instance == challenger.instance) member.refused.reset();
    if (challenger.stage == Stage::waiting) context_.admit(challenger.caller);
    return true;
  }
  if (challenger.stage == Stage::admitted) {
    challenger.stage = Stage::checked_again;
    challenger.probe = context_.start_probe(server);
    return false;
  }
  note_refusal(member, challenger);
  if (challenger.stage == Stage::waiting) {
    const quorum::Refusal refusal{quorum::Refusal::Kind::refused, context_.configured_address(server)};
    context_.decide(Dismiss{challenger.caller.call, quorum::encode_refusal(refusal)});
  } else if (member.connected == challenger.instance) {
    context_.decide(Reconnect{server});
  }
  return true;
}

void Rivals::note_refusal(Member& member, const Challenger& challenger) {
  const Caller& caller = challenger.caller;
  const bool is_new = !member.refused || member.refused->instance != challenger.instance;
  member.refused = Refused{challenger.instance.value_or(0), caller.source, context_.now};
  if (!is_new) return;
  context_.remark_at_limited_rate(fmt::format(
      "two machines claim to be server {}: refused the one at {}, because the other answers at {}. Stop the "
      "refused one and erase its data, or correct server.{} if it is the right one",
      caller.hello.server.value, caller.source, context_.configured_address(caller.hello.server),
      caller.hello.server.value));
}

// After a silent failure of a host, its connection looks open, and its name may lead nowhere for a while.
void Rivals::tick() {
  for (auto& [server, member] : members_) {
    for (Challenger& each : member.challengers) {
      if (!each.admit_by || context_.now < *each.admit_by) continue;
      each.admit_by.reset();
      each.stage = Stage::admitted;
      context_.admit(each.caller);
    }
    member.challengers.remove_if(
        [](const Challenger& each) { return each.stage == Stage::admitted && !each.probe; });
  }
}

std::optional<Instant> Rivals::wake_at() const {
  std::optional<Instant> first;
  for (const auto& [server, member] : members_) {
    for (const Challenger& each : member.challengers) {
      if (each.admit_by && (!first || *each.admit_by < *first)) first = each.admit_by;
    }
  }
  return first;
}

std::vector<DuplicateId> Rivals::duplicate_ids(Instant now) const {
  const auto is_recent = [&](std::optional<Instant> at) { return at && now < at->plus_ms(kReportMs); };
  std::vector<DuplicateId> duplicates;
  for (const auto& [server, member] : members_) {
    if (member.refused && is_recent(member.refused->at)) {
      duplicates.push_back({server, context_.configured_address(server), member.refused->source});
    } else if (leader_ == server && displaced_ && is_recent(displaced_->seen_at)) {
      duplicates.push_back({server, context_.configured_address(server), displaced_->source});
    }
  }
  return duplicates;
}

}  // namespace paddock::peer_identity
