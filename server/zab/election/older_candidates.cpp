// What an empty server does beside Apache ZooKeeper (rule "older candidates").
//
// An Apache candidate counts only promises under a voter's own id, so its ensemble can neither
// bootstrap nor grow unless empty servers make them. An empty server then guesses from election messages
// whether it is new. Those can be old, so a wiped server can guess wrongly. Nothing here has an effect if all
// voters count empty ones, or decides whether such a candidate gets a promise.
#include <algorithm>
#include <set>

#include "server/zab/election/peer_logs.h"

namespace paddock::zab {

bool PeerLogs::is_older(ServerId server) const {
  const auto& log = peers_.of(server).log;
  return server != self_ && log && !log->counts_empty_voters;
}

// The report does not list the voters that the last reconfiguration has added.
bool PeerLogs::predates_config(const LogSummary& log) const {
  const Zxid version{configs_.committed().version};
  const auto& voters = log.lineage.voters;
  return version.counter() != 0 && voters && !voters->members.empty() && voters->version < version.value;
}

// If a Paddock leader's bootstrap is interrupted, the empty voters have no promise that would let them vote
// beside an Apache server that has entered its epoch. That server does not report whether the epoch was used,
// but the leader does. An epoch without a token had an Apache leader.
bool PeerLogs::is_reported_unused(int64_t epoch) const {
  // Followers commit without the leader's disk, so every quorum must have a voter that would report the
  // write.
  std::set<ServerId> silent =
      peers_.select([](ServerId, const Peer& peer) { return peer.log && !peer.is_paddock; });
  silent.insert(self_);
  if (configs_.committed().is_quorum(silent)) return false;
  const auto has_entered_it = [&](ServerId id, const LogSummary& log) {
    const std::vector<EpochMark>& marks = log.lineage.marks;
    return configs_.is_voter(id) && log.counts_empty_voters && has_data(id) && log.is_unused() &&
           log.position.epoch >= epoch && !marks.empty() && marks.back().token != 0;
  };
  return !reporters(has_entered_it).empty();
}

// One of the voters with data is older, and none can have served together with this server.
bool PeerLogs::takes_itself_for_new(const std::set<ServerId>& holders) const {
  if (std::ranges::none_of(holders, [this](ServerId id) { return is_older(id); })) return false;
  return own_.has_promises || std::ranges::none_of(holders, [&](ServerId id) {
           const LogSummary& log = *peers_.of(id).log;
           const auto supersedes = [&](ServerId other) {
             return peers_.of(other).is_current && is_superseded(log, *peers_.of(other).log);
           };
           return (may_have_served(log, id, self_) || predates_config(log)) &&
                  std::ranges::none_of(holders, supersedes);
         });
}

// A repeated notification can predate all of its sender's data. The election of a bootstrap therefore ends
// only when each Paddock voter has sent a further one while it had no leader.
bool PeerLogs::awaits_confirmation() const {
  if (own_.log.state != LogSummary::State::empty || !nobody_has_written() || may_skip_voters()) return false;
  return !unconfirmed_voters().empty() &&
         std::ranges::any_of(configs_.voters_except(self_), [this](ServerId id) { return is_older(id); });
}

// Others may have counted this server's vote without that check. Until an election has a result, a vote is
// harmless, and is the report that the others await. A server that has promised an epoch has had the reports.
bool PeerLogs::distrusts_result() const {
  return has_heard_result_ && !own_.has_promises && awaits_confirmation();
}

}  // namespace paddock::zab
