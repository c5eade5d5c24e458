// MemberRules: the leader's decisions on member changes, as pure functions of one view of the cluster.
//
// Invariants
// 1. A step changes the header or the configuration, never both.
// 2. A new configuration differs in one member, and the active servers are a quorum of it.
// 3. Only an active member that has loaded the keyspace gets a vote.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "protocol/etcd/errors.h"
#include "protocol/etcd/messages.h"
#include "protocol/membership/membership.h"
#include "server/etcd/layout.h"
#include "server/etcd/options.h"
#include "server/replica/api/front_end.h"

namespace paddock::etcd {

// What to propose. Error::ok: the request needs no change.
using MemberStep = std::variant<Error, Header, zab::Membership>;

class MemberRules {
 public:
  // `host` is the leader's, with no reconfiguration in flight. It and `options` must outlive the rules. A
  // follower counts as active if it is connected and has acknowledged the proposal `probe`, which may be 0.
  MemberRules(const replica::FrontEndHost& host, const ServiceOptions& options, Header header, Zxid probe);

  MemberStep add(const MemberAddRequest& request) const;
  // `is_requested`: by a client, and not by the leader for a member that was added as a voter.
  MemberStep promote(uint64_t member, bool is_requested) const;
  // The next step of a removal (roster.h). After the last one, the member is not found.
  MemberStep remove(uint64_t member) const;
  MemberStep update(const MemberUpdateRequest& request) const;

  // The header, brought up to date with the configuration and the connected servers. Every step includes
  // this.
  const Header& reconciled() const { return header_; }

 private:
  void reconcile();
  std::optional<ServerId> find(uint64_t member) const;
  std::optional<ServerId> unused_id() const;
  // `is_repair`: an inactive member is being removed, which other inactive members must not prevent.
  bool is_supported(bool is_repair = false) const;
  Error check_room_for(bool is_learner) const;
  Error set_addresses(const std::vector<std::string>& urls, zab::Member& server) const;
  bool has_started(ServerId server) const;

  const ServiceOptions& options_;
  const zab::Membership& membership_;
  const ServerId self_;
  Header header_;
  std::set<ServerId> connected_;  // including the leader
  std::set<ServerId> active_;
};

}  // namespace paddock::etcd
