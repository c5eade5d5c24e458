// HostCycle: which server to try next, and after which pause. Pure: chance comes in at construction,
// time stays outside.
//
// Invariants
// 1. The order is shuffled once, so that many clients with one connect string spread over the servers.
// 2. Each cycle tries every server once, without pauses. Only whole cycles without success are paused after,
//    for a random time out of a range that doubles up to 1 s.
// 3. Clients that are spread evenly over the servers of one list are so over those of the next, and no more
//    of them move than that takes (ZOOKEEPER-1355).
#pragma once

#include <cstdint>
#include <vector>

#include "client/connect_string.h"
#include "protocol/base/random.h"

namespace paddock::client {

class HostCycle {
 public:
  // Requires: hosts is not empty.
  HostCycle(std::vector<HostPort> hosts, uint64_t seed);

  struct Turn {
    HostPort host;
    int64_t pause_ms = 0;
  };
  Turn next();
  // The servers from now on. True: whoever is connected to `current` is to leave it, and next() says for
  // whom. Requires: hosts is not empty.
  bool replace(std::vector<HostPort> hosts, const HostPort& current);
  // A connection has been of use: now that it is lost, the others are tried first, and at once.
  void succeeded();
  // This one is next, if it is in the list.
  void prefer(const HostPort& host);
  const std::vector<HostPort>& all() const { return hosts_; }
  size_t size() const { return hosts_.size(); }
  // All of them, since one was of use.
  bool have_failed() const { return failed_cycles_ > 0; }

 private:
  // `first` before `others`, each in a random order.
  void begin(std::vector<HostPort> first, std::vector<HostPort> others);
  void shuffle(std::vector<HostPort>& hosts);
  // True in that many of so many cases.
  bool chance(size_t cases, size_t of);
  int64_t pause_ms();

  Random random_;
  std::vector<HostPort> hosts_;
  size_t position_ = 0;  // of the next turn
  size_t left_ = 0;      // turns in this cycle
  int failed_cycles_ = 0;
};

}  // namespace paddock::client
