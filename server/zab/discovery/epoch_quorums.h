// EpochQuorums: the three quorums that establish an epoch. Each must include the leader.
//
//   joined     report their accepted epochs, and the new epoch is above all of them
//   promised   have durably promised to follow no leader of an earlier epoch
//   synced     have the epoch's initial history on disk
//
// In the first two, an empty voter can count under its recovering id (rule "intact voters decide").
//
// Owner: LeaderDiscovery.
#pragma once

#include <algorithm>

#include "server/zab/membership/configs.h"
#include "server/zab/packets.h"

namespace paddock::zab {

// Zxids are compared as signed numbers, so epochs end below 2^31.
inline constexpr uint32_t kLastEpoch = 0x7ffffffe;

// Another server's epoch raises the next one. This limits the step, because there are only 2^31 epochs.
inline bool is_epoch_out_of_reach(uint32_t reported, uint32_t own) {
  constexpr uint32_t kLargestLeap = 1 << 20;
  return reported > own + kLargestLeap || reported >= kLastEpoch;
}

class EpochQuorums {
 public:
  EpochQuorums(const Configs& configs, ServerId self) : configs_(&configs), self_(self) {}

  // FOLLOWERINFO. It is ignored once the epoch is chosen. Requires: accepted <= kLastEpoch.
  void join(ServerId server, uint32_t accepted) {
    if (epoch_) return;
    highest_ = std::max(highest_, accepted);
    add(joined_, server, accepted > 0);  // only ACKEPOCH shows whether it is a copy
    if (is_complete(joined_)) epoch_ = highest_ + 1;
  }
  // Nullopt until a quorum has joined.
  std::optional<uint32_t> epoch() const { return epoch_; }

  // ACKEPOCH.
  void promise(ServerId server, bool is_intact = false) { add(promised_, server, is_intact); }
  bool has_promise(ServerId server) const { return promised_.voters.contains(server); }
  bool has_support(ServerId recovering) const { return promised_.empty.contains(usual_id(recovering)); }
  bool promised() const { return is_complete(promised_); }
  // The ACK of NEWLEADER.
  void note_synced(ServerId server) { synced_.insert(server); }
  bool synced() const { return synced_.contains(self_) && configs_->is_quorum(synced_); }

  // The server's link has ended. It may return with a wiped disk, and make promises to another leader.
  void forget(ServerId server) {
    for (Support* const support : {&joined_, &promised_}) {
      support->voters.erase(server);
      support->intact.erase(server);
      if (is_recovering(server)) support->empty.erase(usual_id(server));
    }
    synced_.erase(server);
  }

 private:
  static void add(Support& support, ServerId server, bool is_intact) {
    if (is_recovering(server)) return void(support.empty.insert(usual_id(server)));
    support.voters.insert(server);
    if (is_intact) support.intact.insert(server);
  }
  bool is_complete(const Support& support) const {
    return support.voters.contains(self_) && configs_->may_begin_epoch(support);
  }

  const Configs* configs_;
  ServerId self_;
  uint32_t highest_ = 0;
  std::optional<uint32_t> epoch_;
  Support joined_;
  Support promised_;
  std::set<ServerId> synced_;
};

}  // namespace paddock::zab
