// Observation: tells server/insight what clients ask, how long it took, and who they are.
//
// Owner: ReplicaState. A request costs it a few instructions, unless it is picked for the sample or is slow.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/insight/load.h"
#include "server/insight/slow_requests.h"
#include "server/insight/write_times.h"
#include "server/replica/clients/client_connection.h"
#include "server/replica/front_end.h"

namespace paddock::replica {

// The first identity that says who a client is, and not only where from: "digest:alice". Empty: there is
// none.
std::string user_among(const znode::Identities& identities);

class Observation {
 public:
  Observation(Random random, Instant now) : load_(random, now), now_(now) {}

  void tick(Now now) {
    now_ = now.monotonic;
    wall_ahead_ms_ = now.wall.ms - now.monotonic.ms();
    load_.tick(now.monotonic);
    reads_noted_.clear();
  }

  // A read was answered with so many bytes. `body`: its request. For nearly every one that is some
  // comparisons.
  [[gnu::always_inline]] void read(ClientConnection& connection, const Asked& asked, std::string_view body,
                                   int64_t answer_bytes, Instant now) {
    const bool is_picked = !load_.skips(static_cast<size_t>(answer_bytes));
    // Types from auth on are seldom, and may take long.
    const bool is_plain =
        answer_bytes < kLargeBytes && asked.type < client::OpCode::auth && !is_slow(asked, now);
    if (is_picked || !is_plain) note_read(connection, asked, body, answer_bytes, now, is_picked);
  }
  // A write has come. Returns Asked::sample for it.
  uint64_t write(ClientConnection& connection, const Asked& asked, std::string_view body, Instant now) {
    const auto bytes = static_cast<size_t>(asked.bytes);
    return load_.skips(bytes) ? 0 : note_write(connection, asked, body, now);
  }
  // It is answered, or was a sync. `txn`: as it was logged; empty: there is none.
  void written(ClientConnection& connection, const Asked& asked, std::string_view txn, Instant now) {
    if (asked.sample != 0) load_.answered(asked.sample, 0, (now.ns - asked.received.ns) / 1000);
    if (is_slow(asked, now)) note_slow_write(connection, asked, txn, now);
  }
  void event(ClientConnection& connection, std::string_view path, size_t bytes) {
    if (!load_.skips(bytes)) load_.note(insight::Kind::event, bytes, path, known(connection), now_);
  }
  // A finished request of a front end. `path_of` turns its key into the path that operators see.
  void front_end_request(const RequestInfo& request, std::string (*path_of)(std::string_view), Instant now);
  // All that was read of a connection at a time has taken the loop so long. `received`: requests of all
  // clients so far. False: nobody need know whose it is.
  bool wants_turn(int64_t spent_ns, int64_t received) {
    requests_of_turn_ = received - received_;
    received_ = received;
    ++turn_;
    return spent_ns >= kSlowNs || !reads_noted_.empty();
  }
  void worked(ClientConnection& connection, int64_t spent_ns);
  // The client has taken its answers only after so long.
  void taken_late(ClientConnection& connection, int64_t waited_ms);

  // The client's address, and its user if it has said so.
  static const std::shared_ptr<const insight::Requester>& known(ClientConnection& connection);
  insight::WriteTimes& write_times() { return write_times_; }
  insight::Samples samples(int64_t window_ms, Instant now) const { return load_.samples(window_ms, now); }
  const insight::SlowRequests& slow() const { return slow_; }

 private:
  static constexpr int64_t kLargeBytes = 16 << 10;
  static constexpr int64_t kSlowNs = insight::SlowRequests::kSlowMs * 1'000'000;

  static bool is_slow(const Asked& asked, Instant now) { return now.ns - asked.received.ns >= kSlowNs; }
  void note_read(ClientConnection& connection, const Asked& asked, std::string_view body,
                 int64_t answer_bytes, Instant now, bool is_picked);
  void note_picked_read(ClientConnection& connection, const Asked& asked, std::string_view body,
                        int64_t answer_bytes, Instant now);
  uint64_t note_write(ClientConnection& connection, const Asked& asked, std::string_view body, Instant now);
  void note_large(const ClientConnection& connection, const Asked& asked, std::string_view body);
  void note_slow_read(ClientConnection& connection, const Asked& asked, std::string_view body, Instant now);
  void note_slow_write(ClientConnection& connection, const Asked& asked, std::string_view txn, Instant now);
  void note_long_turn(ClientConnection& connection, int64_t spent_ns);
  void share_out(int64_t spent_ns);
  void note_slow(ClientConnection& connection, const Asked& asked, std::string_view path,
                 const insight::PartTimes& times_us);

  insight::Load load_;
  insight::SlowRequests slow_;
  insight::WriteTimes write_times_;
  Instant now_;  // at the last tick
  int64_t wall_ahead_ms_ = 0;
  // The requests of a connection that are answered at a time
  int64_t received_ = 0;
  int64_t requests_of_turn_ = 0;
  uint64_t turn_ = 0;
  std::vector<uint64_t> reads_noted_;
  struct Large {
    ConnectionId connection;
    uint64_t turn = 0;
    Asked asked;
    std::string path;
  } large_;  // the last answer that was, or may have taken long
};

}  // namespace paddock::replica
