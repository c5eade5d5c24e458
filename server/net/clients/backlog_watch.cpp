#include "server/net/clients/backlog_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace paddock::net {
namespace {

constexpr auto kBacklogPollInterval = std::chrono::milliseconds(100);
// More than Linux buffers for a sender by default, so that the backlog of a frozen client arrives completely.
constexpr size_t kReadAheadPerConnection = 8 << 20;
// Making room moves the whole buffer, which does not pay for less.
constexpr size_t kMinReadAhead = 1 << 20;
// A buffer up to this size is cheap to move.
constexpr size_t kSmallBacklog = 256 << 10;
// A connection that takes turns does not wait while it reads its next request, which is as old as the others.
constexpr auto kTurnGrace = std::chrono::milliseconds(500);
// Reading ahead is charged to nobody, and an address that waits for turns is often one that floods.
constexpr size_t kReadAheadForTurn = 64 << 10;
constexpr auto kLongUploadWait = std::chrono::seconds(1);

size_t room_below(size_t limit, size_t used) {
  return limit - std::min(limit, used);
}

size_t read_ahead_bytes_of(const Connection& connection) {
  return connection.awaits_frame_budget() ? 0 : connection.input_bytes() + connection.reserved_input_bytes();
}

}  // namespace

bool BacklogWatch::is_kept_waiting(const Connection& connection, Clock::time_point now) const {
  // Most waits for a turn end within microseconds.
  if (now - connection.parked_at() >= kBacklogPollInterval && connection.awaits_round())
    return connection.has_session();
  return connection.awaits_frame_budget() || connection.deferred_bytes() > 0 ||
         connection.awaits_output_budget() || handler_.is_rate_limited(connection.id());
}

bool BacklogWatch::is_due(const Connections& parked) const {
  if (parked.empty() && watched_.empty()) return false;
  const auto now = Clock::now();
  if (now < next_poll_) return false;
  return !watched_.empty() || std::ranges::any_of(parked, [&](const auto& connection) {
    return is_kept_waiting(*connection, now);
  });
}

void BacklogWatch::poll(const Connections& parked) {
  if (!is_due(parked)) return;
  const auto now = Clock::now();
  next_poll_ = now + kBacklogPollInterval;
  for (const auto& connection : parked) {
    if (is_kept_waiting(*connection, now)) watched_[connection->id()].connection = connection;
  }
  size_t total = 0;
  for (const auto& [id, watched] : watched_) total += read_ahead_bytes_of(*watched.connection);
  for (auto entry = watched_.begin(); entry != watched_.end();) {
    Connection& connection = *entry->second.connection;
    if (connection.awaits_frame_budget()) limit_upload_wait(connection, now);
    const size_t before = read_ahead_bytes_of(connection);
    const bool remains = report(entry->second, total, now);
    total += read_ahead_bytes_of(connection) - before;
    entry = remains ? std::next(entry) : watched_.erase(entry);
  }
}

size_t BacklogWatch::room_for(const Connection& connection, size_t total) const {
  if (connection.awaits_frame_budget()) return 0;
  // A reservation limits only the other connections, because reading what was fetched takes no more memory.
  const size_t used = room_below(total, connection.reserved_input_bytes());
  const auto room = [&](size_t own_limit, size_t common_limit) {
    return std::min(room_below(own_limit, connection.input_bytes()), room_below(common_limit, used));
  };
  if (connection.awaits_round() && !handler_.is_rate_limited(connection.id()))
    return room(kReadAheadForTurn, max_bytes_);
  const size_t large = room(kReadAheadPerConnection, max_bytes_ / 4 * 3);
  return large >= kMinReadAhead ? large : room(kSmallBacklog, max_bytes_);
}

bool BacklogWatch::report(Watched& watched, size_t total, Clock::time_point now) {
  Connection& connection = *watched.connection;
  const bool waits = connection.is_parked() && is_kept_waiting(connection, now);
  const bool remains = waits || (connection.has_session() && now < watched.unread_until);
  const bool is_unread =
      waits ? !connection.read_ahead(room_for(connection, total)) : remains && connection.has_unread_input();
  bool heard = connection.take_heard() || (is_unread && connection.output_bytes() == 0);
  // What an unread connection reads has waited in its socket, so it does not show that the host is alive now.
  if ((is_unread || now < watched.unread_until) && !connection.is_acknowledged()) heard = false;
  if (waits && is_unread) watched.unread_until = now + kTurnGrace;
  connection.set_watched(remains);
  if (std::exchange(watched.is_unread, is_unread) != is_unread)
    handler_.on_unread_input(connection.id(), is_unread);
  handler_.on_backlog(connection.id(), heard, remains);
  if (const int32_t pings = remains ? connection.take_backlog_pings() : 0; pings > 0)
    handler_.on_backlog_pings(connection.id(), pings);
  return remains;
}

void BacklogWatch::limit_upload_wait(Connection& connection, Clock::time_point now) {
  const auto waited = now - connection.parked_at();
  const std::chrono::milliseconds limit{handler_.max_upload_wait_ms(connection.id())};
  const bool is_over = limit.count() > 0 && waited >= limit;
  if (is_over ? closing_pace_.allows() : waited >= kLongUploadWait && waiting_pace_.allows()) {
    handler_.on_client_remark(fmt::format(
        "a large request of {} {}, because other requests that are arriving take the free memory; send fewer "
        "at once, or give the server more memory",
        connection.address(),
        is_over ? "has waited for its session timeout, and its connection is closed" : "waits"));
  }
  if (is_over) return connection.leave();
  if (limit.count() > 0 && waited >= limit / 2) connection.expedite_upload(connection.parked_at() + limit);
}

}  // namespace paddock::net
