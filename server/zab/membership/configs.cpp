#include "server/zab/membership/configs.h"

#include <algorithm>
#include <utility>

#include "server/zab/packets.h"

namespace paddock::zab {

namespace {

bool gives_weight(const Membership& membership, ServerId id) {
  const auto member = membership.members.find(id);
  return member != membership.members.end() && (!membership.hierarchical || member->second.weight != 0);
}

}  // namespace

const Membership* Configs::reported() const {
  return reported_ && reported_->version > proposed().version ? &*reported_ : nullptr;
}

const Membership& Configs::latest() const {
  const Membership* const later = reported();
  return later != nullptr ? *later : proposed();
}

bool Configs::is_voter(ServerId id) const {
  return committed_.is_voter(id) || (proposed_ && proposed_->is_voter(id)) || latest().is_voter(id) ||
         is_former_voter(id);
}

bool Configs::is_recovering(ServerId id) const {
  return is_recovering_among(id, [this](ServerId each) { return find(each) != nullptr; });
}

bool Configs::is_former_voter(ServerId id) const {
  if (!committed_.is_observer(id) || latest().is_voter(id) || unchanged_.contains(id) || has_oracle_)
    return false;
  return std::ranges::any_of(previous_.sets,
                             [&](const Membership& each) { return each.is_voter(id) && !is_replaced(each); });
}

void Configs::note_files(ServerId observer, bool list_it_as_voter) {
  if (!list_it_as_voter) return void(unchanged_.erase(observer));
  unchanged_.insert(observer);
}

bool Configs::is_quorum(const std::set<ServerId>& acks) const {
  return is_quorum_of(committed_, acks) && (!proposed_ || is_quorum_of(*proposed_, acks));
}

std::vector<const Membership*> Configs::previous_voters() const {
  std::vector<const Membership*> sets;
  for (const Membership& each : previous_.sets) {
    if (!is_replaced(each) && !same_voters(each, committed_)) sets.push_back(&each);
  }
  return sets;
}

// A server that stands in becomes the owner of its directory when it enters the epoch.
std::vector<Membership> Configs::previous_voters_to_store() const {
  std::vector<Membership> sets = previous_.sets;
  std::erase_if(sets, [this](const Membership& each) { return is_replaced(each); });
  for (Membership& voters : sets) {
    for (const auto& [server, owner] : owners_) {
      if (find(owner) != nullptr || !voters.is_voter(owner) || voters.is_voter(server)) continue;
      voters.members[server] = voters.members.extract(owner).mapped();
      voters.members[server].id = server;
    }
  }
  if (std::ranges::all_of(sets, [this](const Membership& each) { return same_voters(each, committed_); }))
    sets.clear();
  return sets;
}

// Adds the previous voters for which these servers stand in.
std::set<ServerId> Configs::with_owners(std::set<ServerId> servers) const {
  for (const auto& [server, owner] : owners_) {
    if (servers.contains(server) && find(owner) == nullptr) servers.insert(owner);
  }
  return servers;
}

// The changed voters cannot have established an epoch without one of the unmoved servers. So an empty voter
// has either never served with them, or has lost only what those servers have too.
bool Configs::is_change_unestablished(const Support& support) const {
  if (support.unmoved.empty() || !has_previous_voters() || !same_voters(proposed(), committed_)) return false;
  const Membership& established = previous_.sets.front();
  return !is_replaced(established) && established.is_quorum(with_owners(support.unmoved));
}

// Every disk that is left has shown its position, and none is ahead of a candidate without a transaction.
bool Configs::is_bootstrap(const Support& support) const {
  if (support.blank.empty()) return false;
  std::vector<const Membership*> sets = previous_voters();
  sets.insert(sets.end(), {&committed_, &proposed(), &latest()});
  return std::ranges::all_of(sets, [&](const Membership* voters) {
    return std::ranges::all_of(voters->members, [&](const auto& member) {
      return member.second.observer || support.voters.contains(member.first) ||
             support.blank.contains(member.first);
    });
  });
}

bool Configs::may_begin_epoch(const Support& support) const {
  std::set<ServerId> all = support.voters;
  all.insert(support.empty.begin(), support.empty.end());
  std::set<ServerId> counted = is_change_unestablished(support) ? all : support.voters;
  if (is_bootstrap(support)) counted.insert(support.blank.begin(), support.blank.end());
  const auto is_covered = [&](const Membership& membership) {
    return is_quorum_of(membership, counted) ||
           (membership.is_quorum(all) && intersects_every_quorum(membership, support.intact));
  };
  if (!is_covered(committed_) || !is_covered(proposed())) return false;
  std::erase_if(counted, [&](ServerId id) { return is_former_voter(id) && !support.intact.contains(id); });
  // The other half of the previous voters may have begun an epoch too, with a voter that is now empty.
  return std::ranges::all_of(previous_voters(), [&](const Membership* previous) {
    return previous->is_quorum(with_owners(counted)) || (intersects_every_quorum(*previous, support.intact) &&
                                                         intersects_every_quorum(committed_, support.intact));
  });
}

// Every later quorum of the previous voters then contains a server that knows of the change.
bool Configs::may_establish_epoch(const std::set<ServerId>& entered) const {
  return is_quorum(entered) && std::ranges::all_of(previous_voters(), [&](const Membership* previous) {
           return previous->is_quorum(with_owners(entered)) || intersects_every_quorum(*previous, entered);
         });
}

bool Configs::intersects_every_quorum(const Membership& membership, const std::set<ServerId>& servers) const {
  std::set<ServerId> others;
  for (const auto& [id, member] : membership.members) {
    if (!servers.contains(id)) others.insert(id);
  }
  return !has_oracle_ && !membership.is_quorum(others);
}

bool Configs::is_quorum_of(const Membership& membership, const std::set<ServerId>& acks) const {
  if (membership.is_quorum(acks)) return true;
  return sole_ && acks.contains(*sole_) && membership.is_voter(*sole_) && membership.voter_count() == 2;
}

bool Configs::is_quorum_for(Zxid proposal, const std::set<ServerId>& acks) const {
  return proposal.value < proposed().version ? is_quorum_of(committed_, acks) : is_quorum(acks);
}

bool Configs::has_weight(ServerId id) const {
  if (committed_.members.contains(id)) return gives_weight(committed_, id) && !is_former_voter(id);
  return gives_weight(proposed().members.contains(id) ? proposed() : latest(), id);
}

bool Configs::may_lead(ServerId id) const {
  return has_weight(id) || is_former_voter(id) || (latest().is_voter(id) && gives_weight(latest(), id));
}

const Member* Configs::find(ServerId id) const {
  for (const Membership* membership : {&proposed(), &committed_, &latest()}) {
    const auto found = membership->members.find(id);
    if (found != membership->members.end()) return &found->second;
  }
  return nullptr;
}

std::set<ServerId> Configs::everyone() const {
  std::set<ServerId> ids;
  for (const auto& [id, member] : committed_.members) ids.insert(id);
  for (const auto& [id, member] : proposed().members) ids.insert(id);
  for (const auto& [id, member] : latest().members) ids.insert(id);
  return ids;
}

std::set<ServerId> Configs::voters_except(ServerId id) const {
  std::set<ServerId> voters = everyone();
  std::erase_if(voters, [&](ServerId each) { return each == id || !is_voter(each); });
  return voters;
}

void Configs::propose(const Membership& next) {
  if (next.version <= proposed().version) return;
  commit();
  proposed_ = next;
  ++revision_;
}

void Configs::announce(const Membership& next) {
  if (next.version <= committed_.version || proposed() == next) return;
  proposed_ = next;
  ++revision_;
}

void Configs::commit_to(Zxid zxid) {
  if (proposed_ && proposed_->version <= zxid.value) commit();
}

void Configs::commit() {
  if (!proposed_) return;
  committed_ = std::move(*proposed_);
  proposed_.reset();
  ++revision_;
}

void Configs::adopt(const Membership& known) {
  if (known.version <= committed_.version) return;
  committed_ = known;
  if (proposed_ && proposed_->version <= known.version) proposed_.reset();
  ++revision_;
}

void Configs::withdraw() {
  if (!proposed_) return;
  proposed_.reset();
  ++revision_;
}

void Configs::set_addresses(const Member& member) {
  committed_.members.at(member.id) = member;
  ++revision_;
}

bool Configs::is_new_report(int64_t version) const {
  return version > latest().version && Zxid{version}.epoch() >= established_;
}

void Configs::take_report(Membership pending) {
  if (is_new_report(pending.version)) reported_ = std::move(pending);
}

void Configs::forget_report(uint32_t established) {
  reported_.reset();
  established_ = std::max(established_, established);
}

}  // namespace paddock::zab
