// Expiry: decides when sessions and lock delays are over, from what this agent has watched. Its commands are
// conditional (store.h), so it may act on a stale copy, and several agents may act at once.
//
// A period starts when this agent sees a znode with a new mzxid, and is measured by its own monotonic clock.
// A TTL session ends after twice its TTL, as in Consul. Clients rely on that: Patroni asks for half of the
// TTL that it needs.
//
// Owner: the expirer, for one term. One thread. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/program/agent/store.h"
#include "protocol/base/time.h"

namespace paddock::agent {

class Expiry {
 public:
  explicit Expiry(Layout layout) : layout_(std::move(layout)) {}

  // A session, an agent or a delay has been read. `node`: null if it does not exist.
  void observe(const std::string& path, const Node* node, Instant now);
  // Extends all TTLs by an outage that ends now, during which no client could renew.
  void discount(int64_t outage_ms, Instant now);
  // Returns what has been due for `patience_ms`. It returns a command again after kRepeatMs if nothing
  // changes.
  std::vector<Command> take_due(Instant now, int64_t patience_ms);

  static constexpr int64_t kRepeatMs = 2000;

 private:
  struct Watched {
    int64_t mzxid = 0;
    Instant since;
    Instant not_before = {};
  };
  struct Session {
    Watched watched;
    SessionRecord record;
  };
  struct Delay {
    Watched watched;
    int64_t length_ms = 0;
  };

  const Layout layout_;
  std::map<std::string, Session> sessions_;  // by id
  std::map<std::string, Delay> delays_;      // by path
  std::set<std::string> agents_;             // paths
};

}  // namespace paddock::agent
