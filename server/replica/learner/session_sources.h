// SessionSources: through which observer, if any, each session was last resumed at an observer master.
//
// The leader sees a master and its observers as one learner, so it cannot tell when a session moves among
// them. A write from the session's previous server could then take effect after later ones. The master marks
// such a request, and a Paddock leader refuses it with SessionMoved. Connections outlive a leader change, and
// this table does not. Like a new leader, the master then gives each session to the first server that writes.
//
// Owner: LearnerRole. Threads: the loop thread.
#pragma once

#include <optional>
#include <unordered_map>

#include "protocol/base/ids.h"
#include "znode/state.h"

namespace paddock::replica {

// The mark, in place of -1 as the zxid of a REQUEST. Apache ZooKeeper ignores that field.
inline constexpr Zxid kMovedSessionZxid{1};

class SessionSources {
 public:
  // An observer, or nothing for this server's own clients. Not a link, because an observer keeps its clients
  // when it reconnects in a later epoch.
  using Source = std::optional<ServerId>;

  // A learner that is no master records nothing. `state` must outlive this object.
  SessionSources(const znode::State& state, bool is_master) : state_(state), is_master_(is_master) {}

  void resumed(SessionId session, Source source) {
    if (is_master_) sources_[session] = source;
  }
  void ended(SessionId session) { sources_.erase(session); }
  void reset() { sources_.clear(); }

  // Returns the zxid field for a write of `session` that comes from `source`.
  Zxid request_zxid(SessionId session, Source source) {
    // Local and internal sessions do not move, and no transaction would remove their entries.
    if (is_master_ && state_.has_session(session)) sources_.try_emplace(session, source);
    const auto found = sources_.find(session);
    return found != sources_.end() && found->second != source ? kMovedSessionZxid : Zxid{-1};
  }

 private:
  const znode::State& state_;
  const bool is_master_;
  std::unordered_map<SessionId, Source> sources_;
};

}  // namespace paddock::replica
