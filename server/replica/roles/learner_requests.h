// LearnerRequests: the leader's side of what learners send for their clients: writes, syncs, sessions that
// come back, touches (docs/protocol/quorum.md sections 8 and 9).
//
// Invariants
// 1. One REQUEST, one transaction, in the order of arrival, with the REQUEST's session and cxid: a learner
//    waits for it and for nothing else. A request that is refused becomes an error transaction. Only sync
//    makes none.
// 2. To a learner that is none of ours its requests come back in their order, syncs among them: it answers
//    nothing any more when a write comes back before a sync that it has sent in front of it. So its writes
//    wait for its syncs, which take a round of PINGs here. A session that has been elsewhere meanwhile has
//    left such a write behind: it is refused, as one that arrives late. A follower of ours that passes on
//    such a learner's sync marks it (zab::kForeignSync), and has its own writes wait, too.
// 3. What a learner sends trips nothing: what is malformed ends its link. Passed over, it would be waited
//    for.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/quorum/records.h"
#include "server/replica/replica.h"
#include "server/replica/requests/write_pipeline.h"
#include "server/replica/sessions/ended_sessions.h"
#include "server/replica/sessions/session_reports.h"
#include "server/replica/sessions/session_tracker.h"
#include "server/zab/engine.h"
#include "server/zab/ready.h"

namespace paddock::replica {

class LearnerRequests {
 public:
  // All must outlive it.
  LearnerRequests(zab::Engine& engine, SessionTracker& sessions, SessionReports& reports,
                  WritePipeline& writes, const EndedSessions& ended, const ReplicaOptions& options)
      : engine_(engine),
        sessions_(sessions),
        reports_(reports),
        writes_(writes),
        ended_(ended),
        options_(options) {}

  void take(const zab::FromLearner& packet, Now now);
  // The point of a sync that came from there was reached. It may be gone.
  void synced(SessionOwner learner, std::string answer, Now now);
  // Proposals that an observer was not known to have when it last answered a PING; while it owes an answer
  // they grow. Nothing: it has not answered yet.
  std::optional<int64_t> behind(ServerId observer, Instant now) const;
  // The role ended.
  void reset() {
    orders_.clear();
    heard_.clear();
    links_.clear();
  }

 private:
  void note_link(const zab::FromLearner& packet);
  // False: it cannot be read.
  [[nodiscard]] bool read(const zab::FromLearner& packet, Now now);
  [[nodiscard]] bool request(const zab::FromLearner& packet, Now now);
  void submit(const zab::FromLearner& packet, const quorum::ForwardedHead& head, std::string_view body,
              std::optional<uint32_t> moves, Now now);
  // True: its turn comes later.
  bool waits_for_sync(const zab::FromLearner& packet, const quorum::ForwardedHead& head);
  [[nodiscard]] bool revalidate(const zab::FromLearner& packet, Now now);
  [[nodiscard]] bool touch(const zab::FromLearner& packet, Now now);
  void note_report(const zab::FromLearner& packet, SessionId session, int32_t timeout_ms, Now now);
  ErrorCode check(SessionId session, SessionOwner owner);
  SharedIdentities identities_of(const Bytes& authinfo);

  zab::Engine& engine_;
  SessionTracker& sessions_;
  SessionReports& reports_;
  WritePipeline& writes_;
  const EndedSessions& ended_;
  const ReplicaOptions& options_;
  // For each learner, while syncs of its are under way
  struct Order {
    size_t syncs = 0;
    bool holds = false;  // requests behind these syncs wait
    struct Held {
      zab::FromLearner packet;
      uint32_t moves;  // of its session (SessionTracker)
    };
    std::deque<Held> behind;
  };
  std::unordered_map<LinkId, Order> orders_;
  // The state that each learner had when it answered the last PING
  struct Heard {
    Zxid has;
    int64_t behind = 0;
    Instant at;
  };
  std::unordered_map<ServerId, Heard> heard_;
  std::unordered_map<ServerId, LinkId> links_;  // the last link of each Paddock learner
  // The last authinfo and what it says: requests of a learner resemble each other
  Bytes authinfo_;
  SharedIdentities identities_;
};

}  // namespace paddock::replica
