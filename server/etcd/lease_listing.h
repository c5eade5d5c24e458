// LeaseListing: the response to LeaseLeases, or to LeaseTimeToLive with the keys of a large lease. Like a
// Response it is measured first, and then written in pieces as fast as the client reads.
//
// Owner: Call. The store must stay ready while it exists.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "protocol/etcd/call.h"
#include "server/etcd/budget.h"
#include "server/etcd/response.h"
#include "server/etcd/store.h"

namespace paddock::etcd {

class LeaseListing {
 public:
  // `head`: the encoded response without its list. Lists the keys that `lease` has now, in key order. If
  // `lease` is 0, it lists the leases that exist at the first send(), in the order of their deadlines.
  LeaseListing(const Store& store, std::string head, int64_t lease)
      : store_(store), at_(store.position()), lease_(lease), piece_(std::move(head)), size_(piece_.size()) {}

  // False: the sweep has removed keys that it needs.
  bool is_intact() const { return lease_ == 0 || store_.index().is_intact(at_); }
  // The position at which it reads keys; kNever if it reads none.
  Position oldest() const { return lease_ == 0 ? kNever : at_; }
  // Requires: is_intact().
  Response::Progress send(Outbox& outbox, CallId call, Budget& budget);
  size_t size() const { return size_; }
  // The memory of its copy of the leases.
  size_t sort_bytes() const { return leases_.capacity() * sizeof(leases_.front()); }
  // The next send() adds this many bytes to that.
  size_t next_sort_bytes() const {
    return lease_ == 0 && !is_measured_ && leases_.empty()
               ? store_.leases().all().size() * sizeof(leases_.front())
               : 0;
  }

 private:
  // Each returns true when its pass is complete. `limit` applies to `piece_`.
  bool measure_keys(Budget& budget);
  bool measure_leases(Budget& budget);
  bool write_keys(size_t limit, Budget& budget);
  bool write_leases(size_t limit, Budget& budget);
  template <class Visit>
  bool scan_keys(Budget& budget, Visit visit);

  const Store& store_;
  const Position at_;
  const int64_t lease_;
  std::string piece_;  // written, but not yet sent
  size_t size_;
  bool is_measured_ = false;
  bool has_begun_ = false;
  std::string resume_;  // where the pass over the keys goes on; empty at its start
  std::vector<std::pair<int64_t, int64_t>> leases_;  // deadline and id
  size_t heap_size_ = 0;                             // so many of the first form a heap, earliest on top
};

}  // namespace paddock::etcd
