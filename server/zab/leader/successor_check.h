// SuccessorCheck tests whether a follower can take over the leadership (rule "successors are ready"). Every
// kind of transfer uses it.
//
// Heartbeats do not reveal an idle disk that hangs, so the follower must write to its disk on request. It
// must also keep up with the commits. The check itself does not stop proposals.
//
// Owner: Leading. It sends every PriorityNotice, because a plain poll would cancel a learner's disk test.
#pragma once

#include <map>
#include <optional>

#include "protocol/quorum/priority.h"
#include "server/zab/leader/learners.h"

namespace paddock::zab {

class SuccessorCheck {
 public:
  SuccessorCheck(const Context& context, const MemoryLog& memory, Learners& learners)
      : context_(context), memory_(memory), learners_(learners) {}

  // Whether the follower has passed a check that began at `since` or later. This starts one if necessary, so
  // call it again until it returns true. Requires: it is an active Paddock voter.
  bool passes(const Progress& follower, Instant since);
  // How long its disk test has taken, or is taking.
  int64_t test_ms(const Progress& follower) const;

  void take_report(const Progress& learner, const quorum::PriorityReport& report);
  // Sends the notice to every active Paddock learner. Returns its round.
  int64_t announce(quorum::PriorityNotice notice);
  // Call it once per heartbeat.
  void tick();

 private:
  struct Check {
    Instant began;
    int64_t round = 0;  // the first one of the disk test
    std::optional<Instant> tested_at;
    Instant expires_at;
    // The commit point that the follower must reach, and until when.
    Zxid target;
    Instant target_until;
  };

  void poll(const Progress& follower) { send(follower, {.round = ++round_, .server = {}, .peers = {}}); }
  void send(const Progress& learner, quorum::PriorityNotice notice);

  const Context& context_;
  const MemoryLog& memory_;
  Learners& learners_;
  std::map<LinkId, Check> checks_;
  int64_t round_ = 0;
};

}  // namespace paddock::zab
