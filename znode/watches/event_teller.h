// EventTeller: turns what a transaction did to a node into events for the connections that watch, in
// ZooKeeper's order and each connection at most once per event (docs/protocol/client.md 11.2).
#pragma once

#include <string_view>

#include "protocol/base/ids.h"
#include "znode/acls/acl.h"
#include "znode/watches/watches.h"

namespace paddock::znode {

class EventTeller {
 public:
  EventTeller(Watches& watches, WatchSink& sink, Zxid zxid) : watches_(watches), sink_(sink), zxid_(zxid) {}

  // The lists are those that a reader must satisfy: the node's own and its parent's.
  void created(std::string_view path, const AclView& acl, const AclView& parent_acl);
  void deleted(std::string_view path, const AclView& acl, const AclView& parent_acl);
  void data_changed(std::string_view path, const AclView& acl);
  // A gate is checked at delivery, so earlier events must leave before it is deleted or gets another ACL.
  void before_gate_changes() { watches_.flush(); }

 private:
  Watches& watches_;
  WatchSink& sink_;
  Zxid zxid_;
};

}  // namespace paddock::znode
