#include "server/zab/discovery/inherited_history.h"

#include <algorithm>
#include <set>

namespace paddock::zab {
namespace {

// A server that has entered an epoch has at least its initial history.
Zxid claimed(const Position& position) {
  return std::max(position.zxid, Zxid::of(position.epoch, 0));
}

}  // namespace

bool InheritedHistory::is_ahead(const Position& other) const {
  if (other.epoch != own_.epoch) return other.epoch > own_.epoch;
  return claimed(other) > claimed(own_);
}

bool InheritedHistory::disproves_pending(const Position& other) const {
  if (!configs_->is_pending() || (has_oracle_ && configs_->has_two_voters())) return false;
  const Zxid version{configs_->proposed().version};
  return other.epoch > std::max(own_.epoch, version.epoch()) && other.zxid > Zxid{} && other.zxid < version;
}

Fate InheritedHistory::pending() const {
  const Membership& committed = configs_->committed();
  if (!configs_->is_pending() || (has_oracle_ && configs_->has_two_voters())) return Fate::maybe_committed;
  const Zxid version{configs_->proposed().version};
  std::set<ServerId> holders{self_};
  std::set<ServerId> possible = configs_->everyone();
  for (const auto& [voter, position] : positions_) {
    if (claimed(position) >= version) {
      holders.insert(voter);
    } else {
      possible.erase(voter);
    }
  }
  if (committed.is_quorum(holders)) return Fate::maybe_committed;
  return committed.is_quorum(possible) ? Fate::unknown : Fate::not_committed;
}

}  // namespace paddock::zab
