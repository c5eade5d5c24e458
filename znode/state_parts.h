// StateParts: what State is made of. Shared by the files that implement State; nobody else includes it.
#pragma once

#include <string>
#include <vector>

#include "znode/digests/digest_history.h"
#include "znode/nodes/node_store.h"
#include "znode/quotas/quota_registry.h"
#include "znode/session_table.h"
#include "znode/state.h"

namespace paddock::znode {

class EventTeller;
class Witness;

struct StateParts {
  explicit StateParts(const Options& settings)
      : options(settings), nodes(owner_rules(settings)), sessions(nodes.changes()), quotas(nodes) {}
  StateParts(const StateParts&) = delete;
  StateParts& operator=(const StateParts&) = delete;

  // `events` and `witness` may be null.
  void apply(const txn::Txn& txn, EventTeller* events, ApplyResult& result, Witness* witness);
  // Checks everything but the nodes for memory corruption.
  void verify_sums() const;

  const Options options;
  NodeStore nodes;
  SessionTable sessions;
  QuotaRegistry quotas;
  DigestHistory digests;
  Zxid last_applied;
  int64_t digest_mismatches = 0;
  std::optional<Zxid> mismatch;  // see State::digest_mismatch()
  bool is_fuzzy = false;  // see State::caught_up()
  // Stats nodes that loading brought up to date while nothing was recorded: the checkpoint has older ones.
  std::vector<std::string> mended_by_load;
};

struct State::Impl : StateParts {
  using StateParts::StateParts;
};

}  // namespace paddock::znode
