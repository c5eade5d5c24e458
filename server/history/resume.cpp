#include "server/history/resume.h"

#include "protocol/txn/txn.h"

namespace paddock::history {

// In an ensemble the other servers still have the missing transactions and send them again. The beginning of
// an epoch is no transaction, so it is never in the log.
bool is_ahead_of_log(const ResumePoint& end, const store::Recovered& recovered, bool in_ensemble) {
  return !in_ensemble && end.until > recovered.last_logged && end.until.counter() != 0;
}

const char* why_not_resumable(const ResumePoint& end, const BaseInUse& base,
                              const store::Recovered& recovered, bool in_ensemble) {
  if (recovered.empty || !recovered.damage.empty()) return "this server has lost its data";
  // Changes that follow a snapshot have higher zxids than the snapshot.
  const bool is_of_base = end.base ? *end.base == base.number : base.number == 0 || end.until > base.zxid;
  if (!is_of_base) return "this server got a snapshot";
  if (end.until < recovered.checkpoint) return "this server has run without recording changes";
  if (is_ahead_of_log(end, recovered, in_ensemble)) return "the log has lost its end";
  return nullptr;
}

std::optional<ResumePoint> start_of_log(const BaseInUse& base, const store::Recovered& recovered) {
  const bool is_new = base.number == 0 && recovered.checkpoint == Zxid{} && !recovered.from_zookeeper;
  if (!is_new || (recovered.tail.empty() && !recovered.unloaded)) return std::nullopt;
  const store::Append& oldest = recovered.unloaded ? recovered.unloaded->first : recovered.tail.front();
  const auto first = txn::decode_txn(oldest.txn.view());
  // Clients take zxid 0 for "now".
  if (!first.ok() || first->zxid().value <= 1) return std::nullopt;
  return ResumePoint{Zxid{first->zxid().value - 1}, first->header.time_ms, base.number};
}

}  // namespace paddock::history
