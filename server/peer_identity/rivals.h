// Rivals: if two running processes claim one member's id, keeps the one that answers a new probe at the
// configured address (rule "rival processes"). Every other caller is admitted, because NAT, Apache ZooKeeper
// and earlier releases need that.
//
// Example: server 3 was replaced, and the old machine boots again. It calls server 1, which is connected to
// the replacement. Its first vote names another process, so server 1 probes the address of server 3. The
// replacement answers, and the old machine is refused before it has heard who leads.
//
// Owner: PeerIdentity. Threads: one.
//
// Invariants
// 1. A caller waits only while an identified process is connected under its id. It waits for at most kHoldMs,
//    unless it is the process that was last refused.
// 2. It is refused only if that other process answers a probe that began after the call. An earlier probe may
//    still wait at an address that the name has left. So an answer after the admission is checked by a second
//    probe, and only then ends the connection.
// 3. A process that does not identify itself, or has the data of another cluster, is nobody's rival.
// 4. A member has a bounded number of challengers, each with at most one probe in flight.
// 5. A leader that has lost its place to a caller keeps its learners. It is reported if that caller still
//    looks for a leader after kOldVoteMs, and a ping follows. A leader that has only restarted sends none.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/peer_identity/context.h"

namespace paddock::peer_identity {

class Rivals {
 public:
  static constexpr int64_t kHoldMs = 500;
  static constexpr int64_t kOldVoteMs = 1000;
  // A refused server calls again within 5 s.
  static constexpr int64_t kReportMs = 10'000;

  explicit Rivals(Context& context) : context_(context) {}

  // The process on the server's connection, and that connection's numeric address. Nothing: it has no
  // connection, or invariant 3 applies.
  void set_connected(ServerId server, std::optional<int64_t> instance, const std::string& source = {});
  // The leader under which this server serves.
  void set_leader(std::optional<ServerId> leader);
  // The connected process has sent a vote without a leader.
  void note_looking(ServerId server);
  void note_leader_ping();
  // Returns false if the caller has no rival.
  bool take_caller(const Caller& caller);
  // The member that a waiting caller claims to be.
  std::optional<ServerId> claimed_by(CallId call) const;
  // Requires: claimed_by(call).
  void identify(CallId call, std::optional<int64_t> instance);
  // The member was removed, or has other addresses. The callers that wait are dismissed. Its connected
  // process stays known.
  void forget(ServerId server);
  void take_probe_result(ProbeId probe, const Result<int64_t>& found);
  void tick();
  std::optional<Instant> wake_at() const;
  std::vector<DuplicateId> duplicate_ids(Instant now) const;

 private:
  enum class Stage : uint8_t { waiting, admitted, checked_again };
  struct Challenger {
    Caller caller;
    int64_t rival = 0;                // the instance that was connected when it called
    std::optional<Instant> admit_by;  // nothing: it is admitted, or waits until the probe has ended
    Stage stage = Stage::waiting;
    std::optional<int64_t> instance{};
    std::optional<ProbeId> probe{};
  };
  struct Refused {
    int64_t instance = 0;
    std::string source;
    Instant at;
  };
  struct Member {
    std::optional<int64_t> connected;
    std::string source;                 // of that process
    std::list<Challenger> challengers;  // the oldest first
    std::optional<Refused> refused;
  };
  struct DisplacedLeader {
    std::string source;
    Instant since;
    std::optional<Instant> looked_at{};  // the last vote of the process that has its place
    std::optional<Instant> seen_at{};    // the last such vote that a ping has followed
  };

  void abandon(const Challenger& challenger);
  // Returns false if the challenger needs another probe.
  bool judge(Member& member, Challenger& challenger, const Result<int64_t>& found);
  void note_refusal(Member& member, const Challenger& challenger);

  Context& context_;
  std::map<ServerId, Member> members_;
  std::optional<ServerId> leader_;
  std::optional<DisplacedLeader> displaced_;  // only with leader_
};

}  // namespace paddock::peer_identity
