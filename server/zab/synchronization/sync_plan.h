// SyncPlan: how a learner's log is brought up to the leader's (docs/protocol/quorum.md 7.1).
//
// A zxid is proposed once, so it identifies the same log prefix on every server. If the leader has the
// learner's last zxid, it sends a DIFF. Otherwise it sends a TRUNC to a known zxid. A snapshot is
// the last resort, because it replaces the learner's tree without a comparison (rule "equal digests").
#pragma once

#include <cstdint>
#include <vector>

#include "server/zab/identity/lineage.h"

namespace paddock::zab {

// The part of the leader's log that is in memory.
struct KnownLog {
  Zxid before;                // every later entry is listed; earlier ones may be on disk
  std::vector<Zxid> entries;  // ascending
  // Epochs whose initial history is known to be in the log, in addition to those with a listed entry.
  std::vector<uint32_t> complete_epochs;
  std::vector<EpochMark> marks = {};  // they show where the epochs before `before` have ended

  Zxid last() const { return entries.empty() ? before : entries.back(); }
};

enum class SyncKind { diff, trunc, snap };

struct SyncPlan {
  SyncKind kind = SyncKind::snap;
  Zxid opening;            // the zxid of DIFF or TRUNC
  Zxid after;              // the entries after this one follow that packet
  bool from_disk = false;  // `after` is not in memory; if the disk lacks it too, a snapshot is sent
  friend bool operator==(const SyncPlan&, const SyncPlan&) = default;
};

// `position` is the learner's last logged zxid. 0 requests a snapshot, and (e,0) is the end of epoch e's
// initial history.
SyncPlan plan_sync(const KnownLog& log, Zxid position);

// The same for an Apache learner, which obeys a TRUNC even if its log lacks that zxid. If it has written in
// an epoch that the leader does not know, it may lack earlier transactions, and gets a snapshot.
SyncPlan plan_apache_sync(const KnownLog& log, Zxid position);

}  // namespace paddock::zab
