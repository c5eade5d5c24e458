// MemberWatch: applies the state of etcd's member API to this process. It lets joining members find their
// ids, has their addresses verified like those of configured servers, and notices this member's removal.
//
// Owner: Host, if paddock.etcd.memberChanges is set. Threads: the loop thread, between batches.
#pragma once

#include <string>

#include "server/main/ensemble/peers.h"
#include "server/main/front_end_port.h"

namespace paddock {

class MemberWatch {
 public:
  // `port` and `peers` must outlive it.
  MemberWatch(const PortMembers& port, Peers& peers, const std::string& data_dir);
  MemberWatch(const MemberWatch&) = delete;
  MemberWatch& operator=(const MemberWatch&) = delete;

  // Returns true once, when this member has been removed and must stop.
  [[nodiscard]] bool tick();
  // Whether the cluster had no other member at the last tick, not even a joining one.
  bool is_alone() const { return is_alone_; }

 private:
  zab::MemberDirectory refresh();

  const PortMembers& port_;
  Peers& peers_;
  const std::string marker_;
  zab::Membership joining_;
  bool is_alone_ = false;
  bool is_removed_ = false;
};

}  // namespace paddock
