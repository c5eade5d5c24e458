// SessionHeartbeat: finds out until when a client's session cannot expire. LossPolicy::before_expiry (hold.h)
// and `paddock lock` use it to keep a lock through a reconnection, and to stop work before the lock can pass
// on. Applications do not need this header.
//
// A heartbeat is a linearizable read: a sync that a quorum confirms on Paddock, and a committed empty
// transaction on Apache ZooKeeper. Pings, plain reads and notifications do not count, because a server that
// has lost its quorum still sends them. Time counts from the sending of a heartbeat, not from its response.
// A successful write proves the same as a heartbeat, so it can replace the first one (TimedWrite).
//
// Example, with a session timeout of 30 s. A heartbeat leaves every 2 s. If the last answered one left at
// 0 s, work must begin to stop at 23 s and must have stopped at 28 s.
//
// Owner: shared by all users of one client, so the cost does not depend on the number of locks. The
// heartbeats end with the last owner.
//
// Thread rule: the client's executor, unless stated otherwise.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>

#include "client/coroutine.h"

namespace paddock::recipes {

// Milliseconds on a clock that all processes share and that advances while the machine is suspended. All
// times in this file are on it. Any thread.
int64_t boot_clock_ms();

// The time that work gets to stop, if the session timeout allows it.
inline constexpr int64_t kUsualGracePeriodMs = 5000;

// The time to stop work that fits into a session timeout: at most a quarter of it, or two thirds if the user
// has chosen a value.
int64_t grace_period_ms(int64_t timeout_ms, std::optional<int64_t> chosen_ms = std::nullopt);

// The ensemble keeps `session` for `timeout_ms` from `sent_ms`.
struct SessionConfirmation {
  SessionId session;
  int64_t sent_ms = 0;
  int64_t timeout_ms = 0;

  int64_t expiry_ms() const { return sent_ms + timeout_ms; }
  // When work must have stopped. The margin allows for scheduling, for clock drift, and for a follower that
  // reports the session late.
  int64_t safe_ms() const;
  // When work must begin to stop.
  int64_t stop_ms(std::optional<int64_t> chosen_grace_ms = std::nullopt) const {
    return safe_ms() - grace_period_ms(timeout_ms, chosen_grace_ms);
  }
};

// The answered heartbeats of one connection. A follower of Apache ZooKeeper reports a client's activity up to
// half a tick after it has forwarded the request, and may fail before that. The first heartbeats after a gap,
// such as a pause of the process, therefore count only in part.
class AnsweredHeartbeats {
 public:
  // Returns the time from which the session timeout may be counted.
  int64_t add(int64_t sent_ms, int64_t timeout_ms);

 private:
  std::deque<int64_t> sent_ms_;  // the first is the latest that the leader has heard of
};

// Until the result is destroyed, the client sends a plain read at the interval of the heartbeats. Keep it
// while waiting for a lock. Apache ZooKeeper's leader may never hear of the first heartbeat
// (AnsweredHeartbeats), and would then count from a ping that is up to a third of the timeout older. Shared
// by all users of one client.
[[nodiscard]] std::shared_ptr<void> keep_session_active(const client::ClientPtr& zk);

// Records when a write is sent. Construct it before the request.
class TimedWrite {
 public:
  explicit TimedWrite(client::ClientPtr zk);
  TimedWrite(const TimedWrite&) = delete;
  TimedWrite& operator=(const TimedWrite&) = delete;

  int64_t sent_ms() const { return sent_ms_; }
  // For how much longer the write, if it has succeeded, can replace a heartbeat: until the next one would be
  // due. 0 once a connection has ended, because the next one may have another session or another timeout.
  int64_t usable_ms() const;

 private:
  const client::ClientPtr zk_;
  const int64_t sent_ms_ = boot_clock_ms();
  bool disconnected_ = false;
  client::Subscription states_;
};

// A period in which one session was always confirmed in time. Once it has been seen to be over it stays over,
// even if a late response confirms the session. Any thread.
class ConfirmedPeriod {
 public:
  ConfirmedPeriod(SessionId session, int64_t end_ms) : session_(session), end_ms_(end_ms) {}

  // These two read the clock. The time is negative after the end.
  int64_t remaining_ms() const;
  bool is_over() const { return remaining_ms() <= 0; }
  // Triggered on the client's executor, soon after is_over() has become true.
  std::stop_token over() const { return over_.get_token(); }

 private:
  friend class SessionHeartbeat;
  // False if it is over or belongs to another session.
  bool extend(const SessionConfirmation& confirmation);

  const SessionId session_;
  mutable std::mutex lock_;  // guards end_ms_, and orders the readings of the clock
  int64_t end_ms_;
  std::stop_source over_;
};

class SessionHeartbeat : public std::enable_shared_from_this<SessionHeartbeat> {
 public:
  // The running heartbeat of this client.
  static std::shared_ptr<SessionHeartbeat> of(const client::ClientPtr& zk);
  // The same after `write` has succeeded. If the heartbeat is not running yet, a usable write replaces the
  // first one, and the session is confirmed when the call returns.
  static std::shared_ptr<SessionHeartbeat> of(const client::ClientPtr& zk, const TimedWrite& write);
  // For of() only.
  explicit SessionHeartbeat(client::ClientPtr zk);

  // Calls `listener` after each answered heartbeat.
  [[nodiscard]] client::Subscription listen(std::function<void(const SessionConfirmation&)> listener);
  // The current period, which ends at SessionConfirmation::stop_ms(). Null if `session` is not confirmed now.
  std::shared_ptr<const ConfirmedPeriod> period(SessionId session) const;
  // The confirmation by the last heartbeat. Nothing after a reconnection, a failed heartbeat or a long gap
  // (AnsweredHeartbeats): the period may then end too soon to begin new work.
  const std::optional<SessionConfirmation>& latest() const { return latest_; }

 private:
  // False if it has been started before.
  bool start();
  void send();
  void on_response(SessionConfirmation sent, ErrorCode err);
  void confirm(const SessionConfirmation& confirmation);
  void watch_period();

  const client::ClientPtr zk_;
  bool started_ = false;
  bool in_flight_ = false;
  AnsweredHeartbeats answered_;
  std::optional<SessionConfirmation> latest_;
  std::shared_ptr<ConfirmedPeriod> period_;
  boost::asio::steady_timer send_timer_;
  boost::asio::steady_timer period_timer_;
  client::Listeners<SessionConfirmation> listeners_;
  client::Subscription states_;
};

}  // namespace paddock::recipes
