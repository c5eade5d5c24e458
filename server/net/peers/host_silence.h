// HostSilence measures for how long the host at the other end of a TCP connection is known to have been
// unreachable. A kernel acknowledges segments while its process is busy or paused, so only a segment that is
// not acknowledged is evidence.
//
// The time since the last acknowledgement would overstate an outage. TCP retransmits after about 0.2, 0.6 and
// 1.4 s (RFC 6298), and sends nothing in between, even if the network has recovered. The outage is therefore
// measured from the first lost transmission to the last one.
//
// Owner: LearnerLink, which passes a sample of TCP_INFO at each tick. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "protocol/base/time.h"

namespace paddock::net {

class HostSilence {
 public:
  struct Sample {
    bool unacknowledged = false;  // a segment is in flight
    int64_t received_ms = 0;      // since the last segment of any kind arrived
    int64_t sent_ms = 0;          // since the last transmission or retransmission of data
    int64_t round_trip_ms = 0;
  };

  // Returns the duration of the outage in ms, or 0 if there is no evidence of one.
  int64_t update(const Sample& sample, Instant now) {
    const Instant sent = now.plus_ms(-sample.sent_ms);
    const Instant received = now.plus_ms(-sample.received_ms);
    if (!sample.unacknowledged || (first_lost_ && received > *first_lost_)) {
      first_lost_.reset();
      outage_ms_ = 0;
    }
    if (!sample.unacknowledged) return 0;
    // An earlier transmission may be lost, too, but its time is unknown.
    if (!first_lost_) first_lost_ = std::max(sent, received);
    if (sent >= *first_lost_ && sample.sent_ms >= kAckDelayMs + 2 * sample.round_trip_ms)
      outage_ms_ = sent.ms() - first_lost_->ms() + kAckDelayMs;
    return outage_ms_;
  }

 private:
  // Linux delays an acknowledgement by 40 ms.
  static constexpr int64_t kAckDelayMs = 50;

  std::optional<Instant> first_lost_;
  int64_t outage_ms_ = 0;
};

}  // namespace paddock::net
