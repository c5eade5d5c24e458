#include "tests/sim/mandate_checker.h"

#include "tests/sim/config_history.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

void MandateChecker::offers(ServerId leader, uint32_t epoch, Standing standing) {
  candidacies_[{leader, epoch}].own = standing;
}

void MandateChecker::promises(ServerId server, ServerId leader, uint32_t epoch, Standing standing) {
  candidacies_[{leader, epoch}].promises[server] = standing;
}

void MandateChecker::supports(ServerId server, ServerId leader, uint32_t epoch, Servers everyone) {
  candidacies_[{leader, epoch}].supporters.insert(server);
  everyone_ = std::move(everyone);
}

// Only the first promise counts, because an interrupted synchronization changes the log but not its epoch.
void MandateChecker::leaves_epoch(ServerId server, uint32_t current, uint32_t next, std::set<Zxid> reconfigs) {
  if (next <= current) return;
  promised_[server] = std::max(promised_[server], next);
  left_with_.try_emplace({server, current}, std::move(reconfigs));
}

MandateChecker::Servers MandateChecker::electors_of(ServerId leader, uint32_t epoch,
                                                    const Candidacy& candidacy) const {
  Servers electors{leader}, ahead;
  for (const auto& [server, standing] : candidacy.promises) {
    (standing.is_ahead_of(candidacy.own) ? ahead : electors).insert(server);
  }
  const auto pending = find_pending_(leader, epoch);
  if (!pending) return electors;
  for (uint32_t earlier = pending->reconfig.epoch(); earlier < epoch; ++earlier) {
    if (can_commit_in(earlier, *pending)) return electors;
  }
  for (const ServerId server : ahead) {
    if (!pending->before.is_voter(server)) electors.insert(server);
  }
  return electors;
}

// A server can acknowledge a proposal of an epoch until it promises a later one.
bool MandateChecker::can_commit_in(uint32_t epoch, const Pending& pending) const {
  Servers supporters;
  for (const zab::Membership* config : {&pending.before, &pending.after}) {
    for (const auto& [server, member] : config->members) {
      const auto promised = promised_.find(server);
      const auto left = left_with_.find({server, epoch});
      const bool has_left = promised != promised_.end() && promised->second > epoch;
      if (!has_left || (left != left_with_.end() && left->second.contains(pending.reconfig)))
        supporters.insert(server);
    }
  }
  return is_quorum(pending.before, supporters) && is_quorum(pending.after, supporters);
}

bool MandateChecker::is_bootstrap(ServerId leader, uint32_t epoch) const {
  const auto found = candidacies_.find({leader, epoch});
  if (found == candidacies_.end() || first_voters_.empty() || found->second.own.last != Zxid{}) return false;
  const Servers electors = electors_of(leader, epoch, found->second);
  return std::ranges::all_of(first_voters_, [&](ServerId voter) {
    return electors.contains(voter) || found->second.supporters.contains(voter);
  });
}

void MandateChecker::synchronizes(ServerId leader, uint32_t epoch) {
  Candidacy& candidacy = candidacies_[{leader, epoch}];
  if (candidacy.has_mandate) return;
  const Servers electors = electors_of(leader, epoch, candidacy);
  Servers supported = candidacy.supporters, others = everyone_;
  supported.insert(electors.begin(), electors.end());
  std::erase_if(others, [&](ServerId server) { return electors.contains(server); });
  const bool is_supported = is_quorum_(leader, epoch, supported) && !is_quorum_(leader, epoch, others);
  require(is_quorum_(leader, epoch, electors) || is_supported || is_bootstrap(leader, epoch), "Z7",
          "s{} synchronises in epoch {}, which {} servers have promised that were not ahead of it",
          leader.value, epoch, electors.size());
  candidacy.has_mandate = true;
}

void MandateChecker::activates(ServerId leader, uint32_t epoch) const {
  const auto found = holding_.find(epoch);
  Servers holding = found == holding_.end() ? Servers{} : found->second;
  holding.insert(leader);
  require(is_quorum_(leader, epoch, holding), "Z7",
          "s{} has itself followed in epoch {}, and {} servers hold its initial history", leader.value, epoch,
          holding.size());
}

}  // namespace paddock::sim
