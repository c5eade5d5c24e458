// PingChecker: C22, for one connection. A ping response answers a ping that the server has read. If there is
// none, one response is allowed at the last moment: when the client has received nothing for almost two
// thirds of its session timeout and is about to disconnect.
//
// A server can withhold that response and read a ping meanwhile. Such a ping may still get its own response,
// but not after the response to a later request.
//
// All times are on the server's clock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "protocol/base/time.h"
#include "protocol/client/ping_scan.h"
#include "protocol/client/records.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

class PingChecker {
 public:
  // These take whole frames.
  void client_sends(std::string_view frames) {
    for (std::string_view rest = frames; !rest.empty(); drop_frame(rest))
      last_xid_ = std::max(last_xid_, xid_of(rest));
    sent_ += client::scan_pings(frames);
  }
  void server_reads(std::string_view frames, Instant now) {
    taken_ += client::scan_pings(frames);
    note_read(taken_, now);
  }
  // The server has seen all pings that have arrived, although it has not taken their frames.
  void server_reads_ahead(Instant now) { note_read(sent_, now); }

  // The first frame is the connect response. Returns whether a response was unrequested.
  bool server_sends(std::string_view frames, Instant now) {
    if (frames.empty()) return false;
    bool may_be_unrequested = is_last_moment(now);
    bool has_unrequested = false;
    for (; !frames.empty(); drop_frame(frames)) {
      if (timeout_ms_ == 0) {
        timeout_ms_ = jute::load_int(frames.data() + 8);
      } else if (xid_of(frames) != client::kXidPing) {
        if (crossed_at_xid_ && xid_of(frames) > *crossed_at_xid_) crossed_at_xid_.reset();
      } else if (answered_ >= read_early_ && std::exchange(may_be_unrequested, false)) {
        has_unrequested = answered_ == read_;
        if (has_unrequested) continue;
        ++answered_;
        crossed_at_xid_ = last_xid_;
      } else if (answered_ < read_) {
        ++answered_;
      } else {
        require(std::exchange(crossed_at_xid_, std::nullopt).has_value(), "C22",
                "a client with a timeout of {} ms gets an unrequested ping response after {} ms", timeout_ms_,
                now.ms() - sent_at_.ms());
      }
    }
    sent_at_ = now;
    read_early_ = read_;
    return has_unrequested;
  }

 private:
  static constexpr int64_t kTickMs = 100;

  static int32_t xid_of(std::string_view frames) { return jute::load_int(frames.data() + 4); }
  static void drop_frame(std::string_view& frames) {
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
    frames.remove_prefix(4 + static_cast<size_t>(jute::load_int(frames.data())));
  }
  bool is_last_moment(Instant now) const {
    return now.ms() - sent_at_.ms() + kTickMs >= timeout_ms_ * 64 / 100;
  }
  void note_read(int64_t pings, Instant now) {
    read_ = std::max(read_, pings);
    if (!is_last_moment(now)) read_early_ = read_;
  }

  int64_t timeout_ms_ = 0;
  Instant sent_at_;
  int32_t last_xid_ = 0;
  std::optional<int32_t> crossed_at_xid_;  // last_xid_ when a ping may have crossed an unrequested response
  // Pings since the connection was opened
  int64_t sent_ = 0;
  int64_t taken_ = 0;
  int64_t read_ = 0;
  int64_t read_early_ = 0;  // before the last moment
  int64_t answered_ = 0;
};

}  // namespace paddock::sim
