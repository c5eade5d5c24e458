#include "server/net/clients/backlog_watch.h"

#include <algorithm>

namespace paddock::net {
namespace {

constexpr auto kBacklogPollInterval = std::chrono::milliseconds(100);
// More than Linux buffers for a sender by default, so that the backlog of a frozen client arrives completely.
constexpr size_t kReadAheadPerConnection = 8 << 20;
// Making room moves the whole buffer, which does not pay for less.
constexpr size_t kMinReadAhead = 1 << 20;

size_t room_below(size_t limit, size_t used) {
  return limit - std::min(limit, used);
}

}  // namespace

bool BacklogWatch::is_kept_waiting(const Connection& connection) const {
  return connection.awaits_frame_budget() || connection.deferred_bytes() > 0 ||
         connection.awaits_output_budget() || handler_.is_rate_limited(connection.id());
}

bool BacklogWatch::is_due(const Connections& parked) const {
  if (parked.empty() && watched_.empty()) return false;
  if (std::chrono::steady_clock::now() < next_poll_) return false;
  return !watched_.empty() ||
         std::ranges::any_of(parked, [this](const auto& connection) { return is_kept_waiting(*connection); });
}

void BacklogWatch::poll(const Connections& parked) {
  if (!is_due(parked)) return;
  next_poll_ = std::chrono::steady_clock::now() + kBacklogPollInterval;
  for (const auto& connection : parked) {
    if (is_kept_waiting(*connection)) watched_.try_emplace(connection->id(), connection);
  }
  size_t total = 0;
  for (const auto& [id, connection] : watched_) total += connection->input_bytes();
  for (auto entry = watched_.begin(); entry != watched_.end();) {
    Connection& connection = *entry->second;
    const bool remains = connection.is_parked() && is_kept_waiting(connection);
    const size_t before = connection.input_bytes();
    const size_t room = std::min(room_below(kReadAheadPerConnection, before), room_below(max_bytes_, total));
    const bool may_read = room >= kMinReadAhead && !connection.awaits_frame_budget();
    const bool is_blocked = remains && !connection.read_ahead(may_read ? room : 0);
    total += connection.input_bytes() - before;
    const bool heard = connection.take_heard() || (is_blocked && connection.output_bytes() == 0);
    handler_.on_backlog(connection.id(), heard, remains);
    if (const int32_t pings = remains ? connection.take_backlog_pings() : 0; pings > 0)
      handler_.on_backlog_pings(connection.id(), pings);
    entry = remains ? std::next(entry) : watched_.erase(entry);
  }
}

}  // namespace paddock::net
