// ResponseGate: decides when a connection's output may be sent (rule "responses renew sessions").
//
// A client trusts its session for two thirds of the timeout after each response. A response may therefore
// leave only if no leader, present or future, expires the session within seven tenths of the timeout. The
// difference covers clocks that run at different rates.
//
// Owner: Service. One thread. All times are on this server's monotonic clock.
//
// Invariants
// 1. No output leaves unless a quorum has confirmed the leader within three tenths of the timeout
//    (server/zab/quorum_confirmation.h). A future leader starts the session's timer after that confirmation.
// 2. The session was touched within three tenths of the timeout before a response leaves. If the request is
//    older, the gate touches the session again.
// 3. A learner relies on a touch that the leader has not received only within two thirds of the timeout after
//    the previous one. The leader waits that long for the learner's report
//    (replica/leader/session_reports.h).
// 4. After a longer gap, and after every change of role, a learner holds the output until the leader has
//    confirmed a new touch. The confirmation is a sync that follows the report on the same link. If the
//    leader was already expiring the session, the closeSession precedes the sync's response and closes the
//    connection.
// 5. That sync waits behind the resubmitted writes. A new leader expires nothing for a full timeout, so its
//    receipt of the learner's first report within seven tenths of the timeout is a confirmation too.
// 6. Some clients notice only a closed connection. The session of a live client lasts for a full timeout
//    after the last confirmation that covers its touches. Its connection is closed after two thirds of that
//    time, which leaves the client a third to resume the session elsewhere.
// 7. On a slow link, queued responses could arrive after the session has expired. A connection is therefore
//    reset if it closes while its output must wait, or while the server has no leader.
//
// Example, with a timeout of 30 s. The leader is paused at 0 s, and its successor starts the session's timer
// at 2 s. The old leader rejoins at 18 s and reads a ping. A response would be trusted until 38 s, but the
// session expires at 32 s. The gate holds the response until the new leader has restarted the timer.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "server/zookeeper/sessions/sessions.h"

namespace paddock::zookeeper {

class ResponseGate {
 public:
  // All must outlive the gate.
  ResponseGate(replica::SessionHost& host, const Sessions& sessions, ClientTable& clients, Remarks& remarks)
      : host_(host), server_(host.server()), sessions_(sessions), clients_(clients), remarks_(remarks) {}

  // A request of the connection has touched its session.
  void note_touch(ClientConnection& connection, Now now) const;

  // `is_new_leader`: the leader has taken office since this server last had a role.
  void role_began(bool is_new_leader, Now now);
  void role_ended();

  // The learner has answered its leader's PING, and reported all touches with that.
  void touches_reported(Now now);
  // The leader has confirmed the oldest round.
  void renewal_confirmed() {
    ++confirmed_round_;
    earlier_backing_.reset();
  }

  // The output that may be sent now. The rest waits, or is dropped if its connection is closing.
  // `is_stopping`: the server gives up its role on purpose, so its last responses are still delivered.
  std::vector<ClientOutput> take_outputs(Now now, bool is_stopping);
  // Call it at every tick (invariant 6).
  void close_endangered(Now now);

 private:
  int64_t backing_age_ms(Now now) const;
  int64_t confirmation_age_ms(std::optional<Instant> confirmed_at, Now now) const;
  // The longest time that the session's timer may have run. Nothing: the output must wait.
  std::optional<int64_t> timer_age_ms(ClientConnection& connection, Now now);
  bool is_confirmed(const ClientConnection& connection) const;
  bool is_exempt(const ClientConnection& connection) const;
  // False: the response must not leave.
  bool renew(ClientConnection& connection, Now now);
  void await_confirmation(ClientConnection& connection) {
    connection.gate.renewal_round_ = wanted_round_ = started_round_ + 1;
  }

  replica::SessionHost& host_;
  const replica::ServerState& server_;
  const Sessions& sessions_;
  ClientTable& clients_;
  Remarks& remarks_;
  bool is_learner_ = false;  // in the current role, or in the last one
  // A round is one sync. Rounds are numbered from 1, across roles.
  uint64_t wanted_round_ = 0;
  uint64_t started_round_ = 0;
  uint64_t confirmed_round_ = 0;
  // When the last leader was last known to be in office: its confirmation by a quorum, or its last PING if it
  // sends no confirmations.
  std::optional<Instant> leader_seen_at_;
  // The current leader has started all session timers after this time. After a fast failover, this lets
  // responses leave without a confirmation.
  std::optional<Instant> timers_started_after_;
  // The first round of this role, when its touches were reported, and by when the leader had received them
  uint64_t first_round_ = 0;
  std::optional<Instant> first_report_sent_;
  std::optional<Instant> first_report_received_;
  // The backing of an earlier role, until a leader has heard of the connections that have outlived that role
  std::optional<Instant> earlier_backing_;
};

}  // namespace paddock::zookeeper
