#include "client/program/agent/port/txn_reader.h"

#include <utility>

#include "client/program/agent/responses.h"
#include "protocol/client/subtree_read.h"

namespace paddock::agent {

static_assert(kMaxTxnOperations <= client::kMaxSubtreeQueries, "each operation needs one query");

void TxnReader::submit(KeyTxn txn, Respond respond) {
  const uint64_t id = ++last_id_;
  pending_[id] = {std::move(txn), std::move(respond), monotonic_now().plus_ms(kRequestMs)};
  start(id, pending_[id]);
}

void TxnReader::tick(bool is_stopping) {
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto at = next++;
    Pending& pending = at->second;
    const bool has_no_server =
        pending.txn.allows_stale ? connection_.fails_stale_reads() : connection_.is_cut_off();
    if (is_stopping || has_no_server || pending.deadline <= monotonic_now()) {
      pending_.extract(at).mapped().respond(no_leader_response());
    } else {
      start(at->first, pending);
    }
  }
}

void TxnReader::start(uint64_t id, Pending& pending) {
  const Connection::Source source = connection_.source(pending.txn.allows_stale);
  if (std::exchange(pending.source, source) == source || source.zk == nullptr) return;
  std::vector<Scope> scopes;
  scopes.reserve(pending.txn.operations.size());
  for (const KeyOperation& one : pending.txn.operations) scopes.push_back(pending.txn.scope_of(one, layout_));
  connection_.read(source, std::move(scopes), [this, id, source](const auto& read) {
    const auto found = pending_.find(id);
    if (found == pending_.end() || found->second.source != source) return;
    if (read) return answer(std::move(pending_.extract(found).mapped()), read.value);
    found->second.source = {};
  });
}

void TxnReader::answer(Pending pending, const std::vector<Subtree>& subtrees) {
  if (subtrees.empty()) return writer_.submit(std::move(pending.txn), std::move(pending.respond));
  Reads reads;
  reads.is_snapshot = true;
  for (const Subtree& subtree : subtrees) reads.add(subtree);
  Transaction txn(layout_, reads);
  KeyTxnResult result;
  if (plan(pending.txn, layout_, {}, txn, &result) == Verdict::denied)
    return pending.respond(denied_response());
  const auto stale_ms = pending.source.is_stale ? std::optional(connection_.outage_ms()) : std::nullopt;
  pending.respond(render_txn(result, 0, true, stale_ms));
}

}  // namespace paddock::agent
