// MemberWatch: applies the state of etcd's member API to this process. It lets joining members find their
// ids, has their addresses verified like those of configured servers, and notices this member's removal.
//
// Owner: Host, if paddock.etcd.memberChanges is set. Threads: the loop thread, between batches.
#pragma once

#include <string>

#include "server/etcd/service.h"
#include "server/main/ensemble/peers.h"

namespace paddock {

class MemberWatch {
 public:
  // `service` and `peers` must outlive it.
  MemberWatch(const etcd::Service& service, Peers& peers, const std::string& data_dir);
  MemberWatch(const MemberWatch&) = delete;
  MemberWatch& operator=(const MemberWatch&) = delete;

  // Returns true once, when this member has been removed and must stop.
  [[nodiscard]] bool tick();
  // Whether the cluster had no other member at the last tick, not even a joining one.
  bool is_alone() const { return is_alone_; }

 private:
  zab::MemberDirectory refresh();

  const etcd::Service& service_;
  Peers& peers_;
  const std::string marker_;
  zab::Membership joining_;
  bool is_alone_ = false;
  bool is_removed_ = false;
};

}  // namespace paddock
