// EventFeed: the events of a persistent watch, for `watch`. A server sends none for the changes that a client
// misses between two connections. The feed reads those from the change history, and delivers each once and in
// order. If it cannot, it delivers one event of type kResyncEvent instead, once the watch is set again.
//
// Owner: one command, on the shell's thread. It takes all events of the shell's session while it exists.
#pragma once

#include <chrono>
#include <deque>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "client/program/shell/shell.h"
#include "client/versions.h"

namespace paddock::client::shell {

inline constexpr EventType kResyncEvent = EventType::none;

class EventFeed {
 public:
  // Requires: the shell has a session. The caller adds the watch afterwards.
  EventFeed(Shell& shell, std::string path, AddWatchMode mode);
  ~EventFeed();
  EventFeed(const EventFeed&) = delete;
  EventFeed& operator=(const EventFeed&) = delete;

  // Returns nothing after an interrupt, or if the session has ended. With `is_printed`, the end of the
  // program that reads the output counts as an interrupt.
  std::optional<Event> next(bool is_printed);

 private:
  using Clock = std::chrono::steady_clock;
  using Arrival = std::optional<Event>;  // nothing: the connection was lost

  void add(Arrival arrival);
  bool has_arrivals();
  void take_arrival();
  void refresh_position();
  void catch_up();
  ErrorCode replay_page();
  void replay(const NodeChange& change);
  void resync();
  Event deliver();

  Shell& shell_;
  const std::string path_;
  bool can_replay_;

  std::mutex lock_;
  // Protected by lock_
  std::deque<Arrival> arrivals_;
  size_t losses_ = 0;

  std::deque<Event> ready_;
  int64_t position_ = 0;  // every event up to this zxid is delivered or ready
  Clock::time_point next_refresh_;
  // The delivered events of the latest transaction, because a connection can break among them.
  int64_t latest_zxid_ = 0;
  std::set<std::pair<EventType, std::string>> latest_events_;

  size_t taken_losses_ = 0;
  size_t resynced_losses_ = 0;  // one resync covers all losses before it
  bool is_behind_ = false;
  int32_t partial_changes_ = 0;  // of a transaction that the history returns in parts
  int64_t replayed_zxid_ = 0;    // the new connection may repeat the events up to it
};

}  // namespace paddock::client::shell
