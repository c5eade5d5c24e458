// Brakes: limits that an operator sets while the server runs: so many requests or bytes a second for an
// address, a user or a subtree. They say what may go on; whoever holds the requests waits
// (server/zookeeper/requests/delay_queue.h).
//
// Unit: a second of the caller's clock. Owner: the replica. Pure.
//
// Invariants
// 1. Over any time a brake lets through what its limits give for that time, and a quarter of a second's more.
//    Requests that force() lets through count, too, and are made up for later, up to ten seconds' worth.
// 2. A request that several brakes hold for needs all of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/time.h"
#include "server/insight/sample.h"

namespace paddock::insight {

struct Limit {
  enum class Of : uint8_t { client, user, subtree };
  Of of = Of::client;
  std::string name;            // "10.0.0.7", "digest:alice", "/app"
  int64_t requests_per_s = 0;  // 0: no limit
  int64_t bytes_per_s = 0;     // likewise; of requests and of answers to reads
  int64_t lasts_ms = 0;        // 0: until it is removed
};

struct LimitStatus {
  int64_t id = 0;
  Limit limit;
  std::optional<int64_t> left_ms;
  std::string set_by;
  int64_t passed = 0;   // requests since it was set,
  int64_t delayed = 0;  // and how many of them had to wait
  int64_t waiting = 0;
  int64_t longest_wait_ms = 0;
};

class Brakes {
 public:
  using Ids = std::vector<int64_t>;
  static constexpr size_t kMost = 100;

  // One for the same takes its place. Nothing: there are kMost.
  std::optional<int64_t> add(const Limit& limit, std::string_view set_by, Instant now);
  bool remove(int64_t id) { return brakes_.erase(id) > 0; }
  bool remove(Limit::Of of, std::string_view name);
  std::vector<LimitStatus> list(Instant now) const;
  bool empty() const { return brakes_.empty(); }

  // Those that hold for such a request.
  Ids for_request(const Requester& client, std::string_view path) const;
  // Whether a request may go on now; then it is counted. `ids` of brakes that are gone hold nothing.
  bool take(const Ids& ids, int64_t bytes, Instant now);
  // It goes on whatever the brakes say.
  void force(const Ids& ids, int64_t bytes);
  // It had more bytes than was known.
  void charge(const Ids& ids, int64_t bytes);
  void begins_to_wait(const Ids& ids);
  void waited(const Ids& ids, int64_t ms);
  // Brakes whose time is over go.
  void tick(Instant now);

 private:
  // The rest that may still go, as of `filled_at`. Below 0 it is owed.
  struct Bucket {
    int64_t per_s = 0;
    double left = 0;

    bool is_open(double least) const { return per_s == 0 || left >= least; }
    double most() const;
    void fill(double seconds);
    void spend(double amount);
  };
  struct Brake {
    LimitStatus status;
    Bucket requests;
    Bucket bytes;
    Instant filled_at;
    std::optional<Instant> ends_at;
  };

  template <class Visit>
  void for_each(const Ids& ids, Visit&& visit) {
    for (const int64_t id : ids) {
      if (const auto found = brakes_.find(id); found != brakes_.end()) visit(found->second);
    }
  }

  std::map<int64_t, Brake> brakes_;
  int64_t last_id_ = 0;
};

}  // namespace paddock::insight
