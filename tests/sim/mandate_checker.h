// MandateChecker: what a server must have before it does a leader's work in an epoch (Z7).
//   It gives learners a history once a quorum of voters has promised it to follow nobody below the epoch, of
//   which none was ahead of it: what such a one holds may be committed, and would be cut. A server that only
//   a pending reconfiguration makes a voter may be ahead, if no earlier epoch can have committed that
//   reconfiguration or can still do so. The leader must prove this from the positions that it is told. The
//   checker uses none of them: it knows what each disk held when its server left an epoch.
//   Recovering servers complete that quorum only if the servers that have not promised are no quorum,
//   or if the leader has no transaction and every voter of the first configuration has answered it.
//   The leader tells learners to serve (UPTODATE) once a quorum of voters holds the epoch's initial history.
// Promises last: a server that promises, and loses its disk or goes on to a later epoch, has promised all the
// same. (That what is promised is durable is Z10.)
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/membership/membership.h"

namespace paddock::sim {

// Where a server's history stands: the epoch that it entered last, and its last entry.
struct Standing {
  uint32_t epoch = 0;
  Zxid last;

  // Who entered an epoch holds its initial history, whatever it has logged of it.
  bool is_ahead_of(const Standing& other) const {
    if (epoch != other.epoch) return epoch > other.epoch;
    return std::max(last, Zxid::of(epoch, 0)) > std::max(other.last, Zxid::of(epoch, 0));
  }
};

class MandateChecker {
 public:
  using Servers = std::set<ServerId>;

  // Whether voters among these are a quorum for a leader: of every configuration that it has to ask for this
  // epoch.
  using IsQuorum = std::function<bool(ServerId leader, uint32_t epoch, const Servers&)>;

  // A reconfiguration in the leader's history that nobody has committed, and what is in force until then.
  struct Pending {
    Zxid reconfig;
    zab::Membership before;
    zab::Membership after;
  };
  using FindPending = std::function<std::optional<Pending>(ServerId leader, uint32_t epoch)>;

  MandateChecker(IsQuorum is_quorum, FindPending find_pending)
      : is_quorum_(std::move(is_quorum)), find_pending_(std::move(find_pending)) {}

  void set_first_voters(Servers voters) { first_voters_ = std::move(voters); }
  bool is_bootstrap(ServerId leader, uint32_t epoch) const;

  // LEADERINFO leaves `leader`.
  void offers(ServerId leader, uint32_t epoch, Standing standing);
  // ACKEPOCH leaves `server`. One that says nothing of its epoch, having promised this one before, is none.
  void promises(ServerId server, ServerId leader, uint32_t epoch, Standing standing);
  // ACKEPOCH leaves `server` under its recovering id. `everyone`: all servers of the world.
  void supports(ServerId server, ServerId leader, uint32_t epoch, Servers everyone);
  // LEADERINFO or ACKEPOCH of epoch `next` leaves `server`. Its disk is in epoch `current`, and holds these
  // reconfigurations.
  void leaves_epoch(ServerId server, uint32_t current, uint32_t next, std::set<Zxid> reconfigs);
  // The ACK of NEWLEADER.
  void holds_history(ServerId server, uint32_t epoch) { holding_[epoch].insert(server); }

  // DIFF, TRUNC or SNAP leaves `leader`.
  void synchronizes(ServerId leader, uint32_t epoch);
  // UPTODATE leaves `leader`, which holds the history itself.
  void activates(ServerId leader, uint32_t epoch) const;

 private:
  struct Candidacy {
    Standing own;
    std::map<ServerId, Standing> promises;
    Servers supporters;
    bool has_mandate = false;  // once and for all: then what was pending may be committed
  };
  Servers electors_of(ServerId leader, uint32_t epoch, const Candidacy& candidacy) const;
  bool can_commit_in(uint32_t epoch, const Pending& pending) const;

  IsQuorum is_quorum_;
  FindPending find_pending_;
  std::map<std::pair<ServerId, uint32_t>, Candidacy> candidacies_;
  Servers everyone_;
  Servers first_voters_;
  std::map<uint32_t, Servers> holding_;
  std::map<ServerId, uint32_t> promised_;                           // the highest epoch
  std::map<std::pair<ServerId, uint32_t>, std::set<Zxid>> left_with_;  // by server and epoch
};

}  // namespace paddock::sim
