// The counters of ZooKeeper's ServerStats and ServerCnxn, with the same meaning.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "protocol/base/summary.h"
#include "protocol/base/time.h"
#include "protocol/client/operation_table.h"
#include "server/replica/api/status.h"
#include "server/zookeeper/api/remark.h"

namespace paddock::zookeeper {

class LatencyStats {
 public:
  void add(int64_t latency_ms) {
    last_ = latency_ms;
    min_ = count_ == 0 ? latency_ms : std::min(min_, latency_ms);
    max_ = std::max(max_, latency_ms);
    total_ += latency_ms;
    ++count_;
  }
  int64_t last_ms() const { return last_; }
  int64_t min_ms() const { return min_; }
  int64_t max_ms() const { return max_; }
  double average_ms() const {
    return count_ == 0 ? 0 : static_cast<double>(total_) / static_cast<double>(count_);
  }

 private:
  int64_t last_ = 0;
  int64_t min_ = 0;
  int64_t max_ = 0;
  int64_t total_ = 0;
  int64_t count_ = 0;
};

class SizeStats {
 public:
  void add(int64_t size) {
    last_ = size;
    min_ = min_ < 0 ? size : std::min(min_, size);
    max_ = std::max(max_, size);
  }
  int64_t last() const { return last_; }
  int64_t min() const { return min_; }
  int64_t max() const { return max_; }

 private:
  int64_t last_ = -1;
  int64_t min_ = -1;
  int64_t max_ = -1;
};

// Reset by `crst`.
struct ConnectionCounters {
  int64_t received = 0;
  int64_t sent = 0;
  client::OpCode last_op = client::OpCode::error;  // error: none yet
  int64_t last_xid = -1;
  int64_t last_zxid = -1;
  Instant last_response;
  LatencyStats latency;
};

// Reset by `srst`, except for `outstanding`.
struct ServerCounters : replica::ClientCounters {
  LatencyStats latency;
  SizeStats response_size;
  std::array<int64_t, ClientRefused::kWays> refused{};
  std::array<Summary, client::kOperations.size()> latencies_us;
};

}  // namespace paddock::zookeeper
