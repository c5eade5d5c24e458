// ConsulApi: answers Consul's read endpoints from a Catalog, and holds blocking queries until their result
// changes.
//
// A query with `stale` or `cached` reads the local catalog. Any other query first waits for a linearizable
// read, which all queries that arrive together share.
//
// Owner: the discovery service. One thread. Pure: the owner starts reads and timers, as take_read_request()
// and next_deadline() say after each call.
//
// Invariants
// 1. Every request gets exactly one reply, unless it is cancelled.
// 2. At most `max_waiting` queries wait for a change. Further ones are refused with status 429.
// 3. A body is rendered once per index, and shared by all queries with the same selection.
// 4. A query without `stale` fails with status 500 once there has been no leader for kLeaderWaitMs.
// 5. While the catalog is older than `max_stale_ms`, `stale` is ignored. Queries with `stale` that are
//    waiting when it reaches that age fail with status 500.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "protocol/base/time.h"
#include "server/discovery/catalog.h"
#include "server/discovery/consul/documents.h"
#include "server/discovery/consul/query.h"

namespace paddock::catalog {

class ConsulApi {
 public:
  static constexpr int64_t kLeaderWaitMs = 7000;      // Consul's rpc_hold_timeout
  using Reply = std::function<void(http::Response)>;  // must not call back
  using QueryId = uint64_t;

  // `catalog` must outlive it. `seed`: for the jitter of waiting times. `max_stale_ms`: 0 for no limit.
  ConsulApi(const Catalog& catalog, AgentInfo agent, size_t max_waiting, uint32_t seed,
            int64_t max_stale_ms = 0)
      : catalog_(catalog),
        agent_(std::move(agent)),
        max_waiting_(max_waiting),
        max_stale_ms_(max_stale_ms),
        random_(seed) {}

  // Returns nothing if it has replied already.
  std::optional<QueryId> handle(std::string_view method, const http::Target& target, Reply reply,
                                Instant now);
  // Requires: the query reads the catalog. Without `is_copy_usable`, even `stale` waits for a read.
  std::optional<QueryId> handle(Query query, Reply reply, Instant now, bool is_copy_usable);
  // For an owner whose indexes fall after a restore. A query does not wait for an obsolete index.
  using IndexTest = std::function<bool(uint64_t requested, uint64_t current)>;
  void set_obsolete_index_test(IndexTest test) { is_obsolete_ = std::move(test); }
  // The client has gone. An unknown id is ignored.
  void cancel(QueryId id);

  // Call it after the catalog has applied `batch`.
  void update(const UpdateBatch& batch, const CatalogChanges& changes, Instant now);
  // True: call Feed::start_read().
  bool take_read_request();
  std::optional<Instant> next_deadline() const;
  void expire(Instant now);

  bool is_idle() const { return queries_.empty(); }
  size_t waiting() const { return waiting_; }
  uint64_t refused() const { return refused_; }  // because of `max_waiting`

 private:
  struct Pending {
    Query query;
    Reply reply;
    Instant wait_until;
    Instant deadline = {};
    bool is_waiting = false;  // for a change; otherwise for a read
    bool has_waited = false;  // for either
  };
  using Queries = std::map<QueryId, Pending>;
  struct Body {
    int64_t index = 0;
    std::shared_ptr<const std::string> text;
  };

  // Since UpdateBatch::current_at. If the owner reports none, since the leader was lost.
  int64_t age_ms(Instant now) const;
  void fail_waiting(bool with_stale);
  int64_t index_of(const Selection& selection) const;
  bool has_news(const Query& query) const;
  // Answers the query, or makes it wait for a change.
  void proceed(QueryId id, Instant now);
  void set_deadline(QueryId id, Pending& pending, Instant deadline);
  void wake(const std::string& topic, bool is_forced, Instant now);
  void answer(QueryId id, Instant now);
  void finish(QueryId id, http::Response response);
  http::Response response_to(const Selection& selection, int64_t last_contact_ms);
  std::shared_ptr<const std::string> body_of(const Selection& selection);

  const Catalog& catalog_;
  const AgentInfo agent_;
  const size_t max_waiting_;
  const int64_t max_stale_ms_;
  std::minstd_rand random_;
  IndexTest is_obsolete_;
  EnsembleInfo ensemble_;
  Instant leader_lost_;                     // meaningful without a leader
  std::optional<Instant> leader_deadline_;  // when waiting queries without `stale` fail
  std::optional<Instant> stale_deadline_;   // when those with `stale` fail
  std::optional<Instant> current_at_;

  QueryId last_id_ = 0;
  Queries queries_;
  std::set<std::pair<Instant, QueryId>> deadlines_;
  std::map<std::string, std::set<QueryId>> topics_;  // waiting queries by service; "" for the whole catalog
  std::set<QueryId> next_read_;
  std::optional<std::set<QueryId>> current_read_;
  size_t waiting_ = 0;
  uint64_t refused_ = 0;

  std::map<Selection, Body> bodies_;
  size_t body_bytes_ = 0;
};

}  // namespace paddock::catalog
