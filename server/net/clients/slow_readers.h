// SlowReaders looks after the connections whose clients do not take their responses (output_budget.h).
//
// * A client that takes nothing while more of its requests arrive may be blocked in a send, as kazoo is. It
//   would wait for the server forever, so its connection is read beyond its own limit.
// * While a request waits for the budget, connections that have taken nothing for kStall are closed.
// * If responses keep too many changed values in memory, such connections are closed too. Those that still
//   read are closed only if no memory is free.
//
// Owner: ClientServer. Threads: the loop thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "server/net/clients/connection.h"
#include "server/net/remark_pace.h"

namespace paddock::net {

class SlowReaders {
 public:
  using Clock = std::chrono::steady_clock;
  using Parked = std::vector<std::shared_ptr<Connection>>;
  using All = std::unordered_map<ConnectionId, std::shared_ptr<Connection>>;
  static constexpr std::chrono::seconds kStall{3};

  // All must outlive it.
  SlowReaders(ClientHandler& handler, const OutputBudget& budget, const All& all, const Parked& parked)
      : handler_(handler), budget_(budget), all_(all), parked_(parked) {}

  bool is_due() const;
  void poll();
  uint64_t closed() const { return closed_; }

 private:
  void retry_outputs(Clock::time_point now);
  bool is_stalled(const Connection& connection, Clock::time_point now) const;
  void relieve_waiting(Clock::time_point now);
  // Closes connections until they have held `excess` bytes. `held_bytes(connection)` is 0 for those to spare.
  template <class HeldBytes>
  void close_readers(size_t excess, Clock::time_point now, std::string_view reason,
                     const HeldBytes& held_bytes);

  ClientHandler& handler_;
  const OutputBudget& budget_;
  const All& all_;
  const Parked& parked_;
  Clock::time_point next_look_;
  Clock::time_point next_outdated_check_;
  Clock::time_point next_retry_;
  Clock::time_point retrying_since_;
  std::optional<Clock::time_point> waiting_since_;  // requests have waited for the budget ever since
  RemarkPace closing_pace_;
  RemarkPace waiting_pace_;
  uint64_t closed_ = 0;
};

}  // namespace paddock::net
