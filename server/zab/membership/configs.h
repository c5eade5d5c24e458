// Configs: the configurations that this server knows, and the quorums that follow from them.
//
//   committed   the last one that is known to be committed
//   proposed    a later one in this server's log, while it is pending
//   reported    one that is pending in another voter's log (rule "pending voters take part"). It adds voters,
//               candidates and addresses, but no quorum. It never becomes proposed, and a leader has none.
//   previous    the voters of the stored data, if an operator has changed the files since. After several
//               edits without an established epoch, there are several sets.
//
// Which one applies (rule "both quorums")
//   votes, discovery                                  committed, proposed and previous: see may_begin_epoch()
//   NEWLEADER                                         the same three: see may_establish_epoch()
//   a leader's quorum, syncs                          a quorum of committed and proposed
//   a proposal                                        the same, from the reconfiguration itself on
//   the right to vote                                 committed, proposed or reported; see is_former_voter()
//   the first candidacy of a round                    committed (see Election::counter_vote)
//   the weight to lead                                see may_lead()
//   addresses                                         proposed, then committed, then reported
//   role, client port, notifications, FOLLOWERINFO    committed
//   NEWLEADER's text                                  proposed if it precedes the epoch, else committed
//
// Owner: Context. Without reconfigEnabled, only the addresses of the committed configuration change.
//
// Invariants
// 1. The committed version never decreases, and a proposed one is higher.
// 2. A leader proposes a reconfiguration only after the last one is committed. A second one in a log
//    therefore commits the first. This does not hold across a snapshot that replaces the log.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/membership/membership.h"
#include "server/zab/identity/lineage.h"

namespace paddock::zab {

// The servers that support a candidate, in an election or in discovery.
struct Support {
  std::set<ServerId> voters;        // that vote for it or have promised its epoch
  std::set<ServerId> intact = {};   // those of them that report LogSummary::Promises::kept
  std::set<ServerId> empty = {};    // voters that have lost their data, and therefore promise nothing
  std::set<ServerId> unmoved = {};  // those of `voters` whose data precedes the change of the voters
  std::set<ServerId> blank = {};  // only if the candidate has no transaction: voters without a trace of data
};

class Configs {
 public:
  explicit Configs(Membership committed, bool has_oracle = false)
      : committed_(std::move(committed)), has_oracle_(has_oracle) {}

  const Membership& committed() const { return committed_; }
  // The committed configuration unless one is pending.
  const Membership& proposed() const { return proposed_ ? *proposed_ : committed_; }
  bool is_pending() const { return proposed_.has_value(); }
  // Null unless it is later than proposed().
  const Membership* reported() const;
  // The reported configuration, or else proposed().
  const Membership& latest() const;
  // The sets that differ from the committed voters, and that no reconfiguration has replaced.
  std::vector<const Membership*> previous_voters() const;
  bool has_previous_voters() const { return !previous_voters().empty(); }
  // For the lineage of the next epoch. They name a server that stands in by its present id.
  std::vector<Membership> previous_voters_to_store() const;
  // A server with this current epoch has entered no epoch of the changed voters.
  bool precedes_change(uint32_t epoch) const { return epoch < previous_.changed_in; }
  // It changes with the committed or the proposed configuration.
  uint64_t revision() const { return revision_; }

  // --- Members of any known configuration
  const Member* find(ServerId id) const;
  std::set<ServerId> everyone() const;
  bool is_voter(ServerId id) const;
  // Whether a learner's id is the second one of a recovering server (packets.h).
  bool is_recovering(ServerId id) const;
  // A previous voter that now observes. It counts as a voter, because it may have the only complete log.
  bool is_former_voter(ServerId id) const;
  std::set<ServerId> voters_except(ServerId id) const;
  // By the committed configuration if that lists the server, so that all voters agree.
  bool has_weight(ServerId id) const;
  // Weight in a pending or reported configuration is enough: that server may have the only complete log.
  bool may_lead(ServerId id) const;

  // --- Quorums
  bool is_quorum(const std::set<ServerId>& acks) const;
  // Rule "empty voters make no promise": they count only beside intact voters that intersect every quorum,
  // beside a quorum of unmoved previous voters, or in a bootstrap of all voters.
  bool may_begin_epoch(const Support& support) const;
  // Rule "previous voters enter". `entered`: the servers that have acknowledged NEWLEADER.
  bool may_establish_epoch(const std::set<ServerId>& entered) const;
  // The same for voters that are assumed to be intact.
  bool is_quorum_for_epoch(const std::set<ServerId>& acks) const { return may_begin_epoch({acks, acks}); }
  // Always false with an oracle, which can make any one voter a quorum.
  bool intersects_every_quorum(const Membership& membership, const std::set<ServerId>& servers) const;
  bool is_quorum_for(Zxid proposal, const std::set<ServerId>& acks) const;
  bool is_quorum_of(const Membership& membership, const std::set<ServerId>& acks) const;

  // --- Changes
  // A reconfiguration has been appended to the log.
  void propose(const Membership& next);
  // The configuration of NEWLEADER. It replaces the proposed one.
  void announce(const Membership& next);
  void commit_to(Zxid zxid);
  // Another server knows that this one is committed.
  void adopt(const Membership& known);
  // The proposed configuration has been removed from the log.
  void withdraw();
  // See MemberMoved in engine.h.
  void set_addresses(const Member& member);

  // Whether take_report() would accept a configuration of this version.
  bool is_new_report(int64_t version) const;
  void take_report(Membership pending);
  // The epoch `established` has committed or discarded every earlier proposal, so reports of those are
  // ignored from now on. 0: no such epoch is known.
  void forget_report(uint32_t established);

  // Configurations in the log or a snapshot up to this version are those of other machines
  // (stored_configs.h).
  int64_t ignored_version() const { return ignored_version_; }
  void ignore_through(int64_t version) { ignored_version_ = version; }

  void set_previous_voters(PreviousVoters previous) { previous_ = std::move(previous); }
  // While its own files list it as a voter, an observer belongs to the previous ensemble, and is no former
  // voter.
  void note_files(ServerId observer, bool list_it_as_voter);
  // `server` has the directory of `owner`. It counts as that previous voter if `owner` is no longer a member.
  void stand_in(ServerId server, ServerId owner) { owners_[server] = owner; }

  // --- The oracle lets `sole` form the quorum of two voters alone (oracle.h).
  bool has_two_voters() const { return committed_.voter_count() == 2; }
  void rely_on(std::optional<ServerId> sole) { sole_ = sole; }
  std::optional<ServerId> sole() const { return sole_; }

 private:
  void commit();
  bool is_replaced(const Membership& previous) const { return previous.version < committed_.version; }
  std::set<ServerId> with_owners(std::set<ServerId> servers) const;
  bool is_change_unestablished(const Support& support) const;
  bool is_bootstrap(const Support& support) const;

  Membership committed_;
  bool has_oracle_;
  std::optional<Membership> proposed_;
  std::optional<Membership> reported_;
  uint32_t established_ = 0;  // see forget_report()
  PreviousVoters previous_;
  int64_t ignored_version_ = 0;
  std::set<ServerId> unchanged_;  // see note_files()
  std::map<ServerId, ServerId> owners_;
  std::optional<ServerId> sole_;
  uint64_t revision_ = 0;
};

}  // namespace paddock::zab
