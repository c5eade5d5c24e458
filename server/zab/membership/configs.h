// Configs: which configurations count on this server: the last one that it knows to be committed and, while a
// reconfiguration is under way, the one that was proposed behind it.
//
// Owner: EngineState. It does not change while reconfiguration is disabled.
//
// Which one decides what
//   every quorum (votes, epoch, NEWLEADER, following, sync)    both
//   the quorum of a proposal                                   both, from the reconfiguration itself on
//   who is a voter, whose acknowledgements are kept            of either
//   who is a candidate from the start                          the committed one; a voter of the proposed one
//                                                              alone only if nobody else holds as much, and
//                                                              not in every round (election.cpp)
//   whose promise counts though it holds more than the leader  nobody's; a voter of the proposed one alone if
//                                                              that cannot be committed (inherited_history.h)
//   who has the weight to lead                                 the committed one, which all its voters
//                                                              know; the proposed one for whom that does
//                                                              not name, and for whom no quorum can do
//                                                              without: if it holds more than all others,
//                                                              nobody else can lead
//   whom to connect to, and where                              the proposed one, then the committed one
//   role while serving, client port, FOLLOWERINFO's version    the committed one
//   who joins a leader as an observer                          an observer of the committed one that is no
//                                                              voter of a later one
//   notifications                                              the committed one
//   NEWLEADER                                                  the proposed one if it is older than the
//                                                              epoch, else the committed one
//   what a reconfiguration starts from                         the committed one; it waits while one is
//                                                              proposed
//
// Between two epochs, a server that lacks the proposal can also know a *reported* configuration: one that is
// pending in another voter's log (rule "pending voters take part"). It adds voters, candidates and addresses.
// It is part of no quorum here, and never becomes the proposed or the committed one. A leader has none.
//
// Where a configuration has two voters, one of them is a quorum by itself while rely_on() says so (oracle.h).
//
// An operator may have written another ensemble into the files than the one that served last. What was
// committed is then known to a quorum of that one, so the first epoch of the new one needs both
// (is_quorum_for_epoch).
//
// ZooKeeper asks only the committed one for an epoch. Then a leader that has the reconfiguration in its log
// could open an epoch without those that committed something by the new configuration alone.
//
// Invariants
// 1. The committed version never decreases; the proposed one, if there is one, is above it.
// 2. Nobody proposes a reconfiguration before the last one is committed. So one that appears behind another
//    in a log proves that the other is committed: in this server's own log, or in its leader's; not behind a
//    snapshot that is to replace that log.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "protocol/base/ids.h"
#include "protocol/membership/membership.h"

namespace paddock::zab {

class Configs {
 public:
  explicit Configs(Membership committed) : committed_(std::move(committed)) {}

  const Membership& committed() const { return committed_; }
  // The committed one if nothing newer was proposed.
  const Membership& proposed() const { return proposed_ ? *proposed_ : committed_; }
  bool is_pending() const { return proposed_.has_value(); }

  // Null unless it is later than proposed().
  const Membership* reported() const;
  // The reported configuration, or else proposed().
  const Membership& latest() const;

  bool is_voter(ServerId id) const;
  bool is_quorum(const std::set<ServerId>& acks) const;
  // To elect, and to agree on an epoch: a quorum of those who served last is needed, too.
  bool is_quorum_for_epoch(const std::set<ServerId>& acks) const;
  // By this configuration alone.
  bool is_quorum_of(const Membership& membership, const std::set<ServerId>& acks) const;
  // Whether `acks` commit a proposal of this zxid.
  bool is_quorum_for(Zxid zxid, const std::set<ServerId>& acks) const;
  // May win elections: a hierarchy has servers of weight 0.
  bool may_lead(ServerId id) const { return has_weight(id) || is_indispensable(id); }
  // Everybody knows that it may.
  bool has_weight(ServerId id) const;
  const Member* find(ServerId id) const;
  // The members of all known configurations.
  std::set<ServerId> everyone() const;

  // A reconfiguration is in the log here.
  void propose(const Membership& next);
  // NEWLEADER: what the leader wants to be in use with its epoch. Replaces what was proposed.
  void announce(const Membership& next);
  // Committed up to here.
  void commit_to(Zxid zxid);
  // Somebody knows it to be committed.
  void adopt(const Membership& known);
  // What was proposed is not in the log any more.
  void withdraw();

  // Whether take_report() would accept a configuration of this version.
  bool is_new_report(int64_t version) const;
  // `pending` is in the log of another voter. Reports do not change revision().
  void take_report(Membership pending);
  // Drops the reported configuration. The epoch `established` has committed or discarded every proposal of
  // earlier epochs, so reports of those are ignored from now on. 0: no such epoch is known.
  void forget_report(uint32_t established);

  // These served last.
  void follow_up(const Membership& former) { former_ = former; }
  // ... if they are others than those who would serve now, and no reconfiguration has led from them to these.
  // Null: they are not.
  const Membership* former() const;
  // `server` has the directory that `owner` used. It stands for that one if the ensemble has no such server
  // any more.
  void stand_in(ServerId server, ServerId owner) { owners_[server] = owner; }

  // An oracle may choose between them.
  bool has_two_voters() const;
  // By the oracle's word this server is a quorum alone; nothing: no server is.
  void rely_on(std::optional<ServerId> sole) { sole_ = sole; }
  std::optional<ServerId> sole() const { return sole_; }

  // Another number after each change of a configuration.
  uint64_t revision() const { return revision_; }

 private:
  void commit();
  // The proposed configuration alone gives it weight, and there is no quorum without it.
  bool is_indispensable(ServerId id) const;

  Membership committed_;
  std::optional<Membership> proposed_;
  std::optional<Membership> reported_;
  uint32_t established_ = 0;  // see forget_report()
  std::optional<Membership> former_;
  std::map<ServerId, ServerId> owners_;  // of the directories that these have
  std::optional<ServerId> sole_;
  uint64_t revision_ = 0;
};

}  // namespace paddock::zab
