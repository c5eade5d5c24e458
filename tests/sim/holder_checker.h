// HolderChecker: C14. A lock has one holder, so a session expires only when its client no longer trusts it.
//
// A client trusts its session for a while after each response. No leader may expire the session within that
// time, and no server may respond after the expiry. This holds whichever servers were paused or cut off, and
// whether or not the leader has changed. A notification, which does not renew a session, is checked only
// against the leaders of later epochs.
//
// Times are those at which a server sends. The delay on the wire is the client's own risk.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

class HolderChecker {
 public:
  // `trust_ms`: how long a client trusts its session after a response. 0: the clocks or the timeout allow no
  // such bound, and only the order of epochs is checked.
  explicit HolderChecker(int64_t trust_ms) : trust_ms_(trust_ms) {}

  // The end of the session is committed, and no client has asked for it.
  void expired(SessionId session, Zxid zxid, Instant now) {
    ended_.emplace(session, zxid);
    if (const auto sent = sent_.find(session); sent != sent_.end() && sent->second.epoch < zxid.epoch())
      require_distrust(session, sent->second, zxid, now);
    if (const auto sent = responded_.find(session); sent != responded_.end())
      require_distrust(session, sent->second, zxid, now);
  }
  // `server`, which serves in `epoch` or did so last, sends anything to the client.
  void sends(ServerId server, uint32_t epoch, SessionId session, Instant now) {
    sent_[session] = {server, epoch, now};
    const auto ended = ended_.find(session);
    if (ended == ended_.end()) return;
    require(epoch >= ended->second.epoch(), "C14",
            "s{} of epoch {} answers for session {:#x}, which the leader of epoch {} has ended", server.value,
            epoch, session.value, ended->second.epoch());
  }
  // The same for output that must be covered by a renewal of the session.
  void responds(ServerId server, uint32_t epoch, SessionId session, Instant now) {
    sends(server, epoch, session, now);
    if (trust_ms_ == 0 || given_up_.contains(session)) return;
    responded_[session] = {server, epoch, now};
    require(!ended_.contains(session), "C14", "s{} responds to session {:#x}, which has expired",
            server.value, session.value);
  }
  // The client has sent closeSession.
  void gives_up(SessionId session) {
    given_up_.insert(session);
    responded_.erase(session);
  }

 private:
  struct Sent {
    ServerId server;
    uint32_t epoch = 0;
    Instant at;
  };

  void require_distrust(SessionId session, const Sent& sent, Zxid end, Instant now) const {
    require(now >= sent.at.plus_ms(trust_ms_), "C14",
            "epoch {} ends session {:#x} {} ms after s{} of epoch {} has answered for it", end.epoch(),
            session.value, now.ms() - sent.at.ms(), sent.server.value, sent.epoch);
  }

  const int64_t trust_ms_;
  std::map<SessionId, Zxid> ended_;
  std::map<SessionId, Sent> sent_;       // the last output of each session
  std::map<SessionId, Sent> responded_;  // the last response
  std::set<SessionId> given_up_;
};

}  // namespace paddock::sim
