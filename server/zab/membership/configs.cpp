#include "server/zab/membership/configs.h"

#include <algorithm>
#include <utility>

#include "server/zab/identity/lineage.h"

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

bool Configs::is_former_voter(ServerId id) const {
  return previous_ && committed_.is_observer(id) && previous_->is_voter(id) && !latest().is_voter(id) &&
         !unchanged_.contains(id) && !has_oracle_ && previous_voters() != nullptr;
}

void Configs::note_files(ServerId observer, bool list_it_as_voter) {
  if (!list_it_as_voter) return void(unchanged_.erase(observer));
  unchanged_.insert(observer);
}

bool Configs::is_quorum(const std::set<ServerId>& acks) const {
  return is_quorum_of(committed_, acks) && (!proposed_ || is_quorum_of(*proposed_, acks));
}

const Membership* Configs::previous_voters() const {
  const bool applies =
      previous_ && previous_->version >= committed_.version && !same_voters(*previous_, committed_);
  return applies ? &*previous_ : nullptr;
}

bool Configs::may_begin_epoch(const Support& support) const {
  std::set<ServerId> all = support.voters;
  all.insert(support.empty.begin(), support.empty.end());
  const auto is_covered = [&](const Membership& membership) {
    return is_quorum_of(membership, support.voters) ||
           (membership.is_quorum(all) && intersects_every_quorum(membership, support.intact));
  };
  if (!is_covered(committed_) || !is_covered(proposed())) return false;
  const Membership* const previous = previous_voters();
  if (previous == nullptr) return true;
  std::set<ServerId> present;
  for (const ServerId id : support.voters) {
    if (!is_former_voter(id) || support.intact.contains(id)) present.insert(id);
    const auto owner = owners_.find(id);
    if (owner != owners_.end() && find(owner->second) == nullptr) present.insert(owner->second);
  }
  // The other half of the previous voters may have begun an epoch too, and an empty voter takes itself for
  // new.
  return previous->is_quorum(present) || (intersects_every_quorum(*previous, support.intact) &&
                                          intersects_every_quorum(committed_, support.intact));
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
