#include "server/net/clients/slow_readers.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

namespace paddock::net {
namespace {

constexpr std::chrono::milliseconds kSlowReaderInterval{50};
// An I/O thread frees the values of a closed connection a moment later.
constexpr std::chrono::milliseconds kOutdatedInterval{10};
// The kernel reports room only when a third of a send buffer is free, which takes many seconds on a slow
// link. A write shows earlier that a client reads.
constexpr std::chrono::milliseconds kOutputRetryInterval{500};

}  // namespace

bool SlowReaders::is_due() const {
  if (budget_.outdated_excess() > 0 && Clock::now() >= next_outdated_check_) return true;
  if ((parked_.empty() && !waiting_since_) || Clock::now() < next_look_) return false;
  return waiting_since_ ||
         std::ranges::any_of(parked_, [](const auto& connection) { return connection->awaits_output(); });
}

void SlowReaders::poll() {
  if (!is_due()) return;
  const auto now = Clock::now();
  if (const size_t excess = budget_.outdated_excess(); excess > 0 && now >= next_outdated_check_) {
    next_outdated_check_ = now + kOutdatedInterval;
    retry_outputs(now);
    const size_t urgent = budget_.urgent_excess();
    close_readers(urgent > 0 ? urgent : excess, now, "too many values have changed before they were sent",
                  [&](const Connection& connection) {
                    return urgent > 0 || is_stalled(connection, now) ? connection.shared_bytes() : 0;
                  });
  }
  if (now < next_look_) return;
  next_look_ = now + kSlowReaderInterval;
  for (const auto& connection : parked_) {
    if (connection->output_bytes() > 0 && now - connection->written_at() >= kSlowReaderInterval)
      connection->detect_blocked_sender();
  }
  relieve_waiting(now);
}

void SlowReaders::retry_outputs(Clock::time_point now) {
  if (now < next_retry_) return;
  // After a gap, such as a pause of the process, the clients must have a chance to take output again.
  if (now >= next_retry_ + kOutputRetryInterval) retrying_since_ = now;
  next_retry_ = now + kOutputRetryInterval;
  for (const auto& [id, connection] : all_) connection->retry_output();
}

bool SlowReaders::is_stalled(const Connection& connection, Clock::time_point now) const {
  return now - retrying_since_ >= kOutputRetryInterval && now - connection.written_at() >= kStall;
}

void SlowReaders::relieve_waiting(Clock::time_point now) {
  const auto waiting =
      std::ranges::find_if(parked_, [](const auto& connection) { return connection->deferred_bytes() > 0; });
  if (waiting == parked_.end()) return waiting_since_.reset();
  if (!waiting_since_) waiting_since_ = now;
  retry_outputs(now);
  const size_t excess = budget_.excess_for((*waiting)->deferred_bytes());
  if (excess == 0 || now - *waiting_since_ < 2 * kOutputRetryInterval) return;
  if (waiting_pace_.allows()) {
    handler_.on_client_remark(
        fmt::format("a large read of {} waits, because the unsent responses of all clients take {} of {} "
                    "bytes; find slow "
                    "readers with `cons`, read less at once, or give the server more memory",
                    (*waiting)->address(), budget_.used_bytes(), budget_.max_bytes()));
  }
  const bool counts_shared = handler_.outdated_output_bytes() > budget_.used_bytes() / 4;
  close_readers(excess, now, "other clients wait for that memory", [&](const Connection& connection) {
    const size_t bytes = connection.copied_bytes() + (counts_shared ? connection.shared_bytes() : 0);
    return is_stalled(connection, now) && bytes > OutputBudget::kFloorBytes ? bytes : 0;
  });
}

// Those go first that have held the most for the longest time.
template <class HeldBytes>
void SlowReaders::close_readers(size_t excess, Clock::time_point now, std::string_view reason,
                                const HeldBytes& held_bytes) {
  struct Reader {
    double rank = 0;
    size_t bytes = 0;
    std::shared_ptr<Connection> connection;
  };
  std::vector<Reader> readers;
  for (const auto& [id, connection] : all_) {
    const size_t bytes = held_bytes(*connection);
    const std::chrono::duration<double> stalled = now - connection->written_at();
    if (bytes > 0) readers.push_back({static_cast<double>(bytes) * stalled.count(), bytes, connection});
  }
  std::ranges::sort(readers, std::greater<>(), &Reader::rank);
  for (const Reader& reader : readers) {
    if (excess == 0) return;
    excess -= std::min(excess, reader.bytes);
    if (closing_pace_.allows()) {
      handler_.on_client_remark(fmt::format(
          "{} has not read {} bytes of responses, and its connection is closed: {}. The responses of all "
          "clients may take {} bytes; let the client read less at once, or give the server more memory",
          reader.connection->address(), reader.connection->output_bytes(), reason, budget_.max_bytes()));
    }
    ++closed_;
    reader.connection->leave();
  }
}

}  // namespace paddock::net
