// Derives the voters of an ensemble, and how many of them may fail, from the servers' reports. Each server
// has its own configuration, and they differ while an operator adds or removes servers. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/reports/links.h"
#include "protocol/reports/server_report.h"

namespace paddock::reports {

// The configuration by which writes are committed: that of the leader if it has reported one, or else
// `known`.
std::optional<zab::Membership> membership_in_force(const std::vector<ServerReport>& reports,
                                                   const std::optional<zab::Membership>& known);

// The members of `membership`, and the voters that only the configuration in some report names. By id.
std::vector<zab::Member> all_members(const std::vector<ServerReport>& reports,
                                     const zab::Membership& membership);

// Compares voters, weights and groups. Addresses and observers do not affect a quorum.
bool have_same_quorums(const zab::Membership& one, const zab::Membership& other);

// The size of the smallest set of servers whose failure leaves no quorum among `up`, less one. It is 0 if
// they are no quorum.
size_t tolerated_failures(const zab::Membership& membership, const std::set<ServerId>& up);

struct FaultTolerance {
  size_t voters = 0;    // in the configuration in force
  size_t up = 0;        // those of them that are known to vote now
  size_t failures = 0;  // how many more may fail in the worst case
  // These count the links between the voters that are up, in each direction (links.h):
  size_t broken_links = 0;
  size_t unchecked_links = 0;  // they are assumed to work
};

// Any voter may have to elect the next leader, so the least tolerant of their configurations counts, and a
// new leader needs a quorum without a broken link. Returns nothing without a membership, while no server
// has a leader, and while a voter's report is pending.
std::optional<FaultTolerance> fault_tolerance(const std::vector<ServerReport>& reports,
                                              const std::optional<zab::Membership>& known);

struct StopCheck {
  bool keeps_quorum = true;
  // The result depends on a voter that did not respond, and that the others have not probed since.
  bool is_pending = false;
  std::vector<int64_t> away{};  // the other voters that are down or drained, or whose disks hang
  std::vector<Link> broken{};   // between the remaining voters, if those would otherwise be a quorum
};

// Whether the other voters can serve without `server`, by the rule of fault_tolerance(). Only evidence counts
// against the stop: unchecked links work, and a voter that nobody can examine runs. `waited_ms` is the time
// since the caller's first attempt.
StopCheck check_stop(const std::vector<ServerReport>& reports, const std::optional<zab::Membership>& known,
                     ServerId server, int64_t waited_ms);

// "3 of 3 voters are up. The ensemble tolerates 1 failure." Broken and unchecked links follow.
std::string tolerance_text(const FaultTolerance& tolerance);

}  // namespace paddock::reports
