// ReadPath answers requests from the local tree, and serves the head of a connection's queue.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/replica/api/front_end.h"
#include "server/zookeeper/api/status.h"
#include "server/zookeeper/connections/notifier.h"
#include "server/zookeeper/connections/refusals.h"
#include "server/zookeeper/operators/maintenance.h"
#include "server/zookeeper/operators/operator_questions.h"
#include "server/zookeeper/operators/past_reads.h"
#include "server/zookeeper/requests/keeper_extensions.h"
#include "znode/read.h"
#include "znode/reads/child_lists.h"

namespace paddock::zookeeper {

class ReadPath {
 public:
  // All must outlive the path.
  struct Parts {
    const Options& options;
    const replica::ServerState& server;
    const znode::State& state;
    Sessions& sessions;
    ClientTable& clients;
    ReplyWriter& replies;
    znode::Watches& watches;
    Notifier& notifier;
    Observation& observation;
    const ServerCounters& counters;
    Remarks& remarks;
    Refusals& refusals;
    Maintenance& maintenance;
    PastReads& past_reads;
    OperatorQuestions& operator_questions;
    KeeperExtensions& keeper;
    const znode::OutdatedBytes& outdated;
  };
  explicit ReadPath(const Parts& parts) : parts_(parts) {}

  // Requires: kind_of(asked.type) == OpKind::read, and no earlier request of the connection waits.
  void serve(ClientConnection& connection, const Asked& asked, std::string_view body,
             const znode::Identities& identities, Instant now);
  // Queues a read behind the connection's other requests. `round`: the read round that it waits for, or 0.
  void enqueue(ClientConnection& connection, const Asked& asked, std::string_view body, uint64_t round = 0);
  // Answers the connection's queue up to the first request that waits for something else.
  void serve_waiting(ClientConnection& connection, Instant now);
  // The connection has gained identities. A client that authenticates only after its setWatches now gets the
  // events that it was not allowed to see, because it would otherwise wait for them forever.
  void release_withheld(ClientConnection& connection, std::string_view prefix = {});
  // The memory that the response to this request would take now (connections/response_size.h).
  size_t response_bytes(const ClientConnection& connection, client::OpCode type, std::string_view body,
                        size_t guess_bytes = 0) const;
  // Tells the cache of child lists which nodes a transaction has deleted. If it has changed a gate, the
  // watches that wait behind gates are tried again.
  void applied(const znode::ApplyResult& result);
  // The tree is about to be replaced.
  void clear_cache() { child_lists_.clear(); }
  const znode::ChildLists& cache() const { return child_lists_; }
  size_t cache_bytes() const { return child_lists_.bytes(); }
  void limit_cache(size_t bytes) { child_lists_.set_limit(parts_.state.tree(), bytes); }
  // As Service::limit_watches().
  void limit_watches(size_t per_connection) { max_watches_for_memory_ = per_connection; }
  // As Service::largest_watcher().
  std::optional<Watcher> largest_watcher() const;

 private:
  void release_behind_gate(std::string_view gate);
  void note_answer(ClientConnection& connection, const Asked& asked, std::string_view body, Instant now);
  std::optional<ExceededLimit> exceeded_limit(const ClientConnection& connection,
                                              const znode::ReadRequest& request) const;
  size_t watch_weight(const ClientConnection& connection) const;
  LargeAnswer::Outcome decide_large(const ClientConnection& connection, const znode::ReadRequest& request,
                                    size_t bytes);
  bool serve_head(ClientConnection& connection, Instant now);
  void answer_sync(ClientConnection& connection, const WaitingRequest& request, Instant now);

  const Parts parts_;
  znode::ChildLists child_lists_;
  size_t max_watches_for_memory_ = SIZE_MAX;
  std::string late_body_;  // of a response that events must precede
};

}  // namespace paddock::zookeeper
