// LocalLog: this server's data and promises, which outlive its roles. Each member keeps its own invariants.
// The functions here make the changes that affect several of them, or the configurations.
//
// Owner: EngineState.
#pragma once

#include <string>

#include "server/zab/context.h"
#include "server/zab/identity/local_identity.h"
#include "server/zab/log/disk_state.h"
#include "server/zab/log/log_trust.h"
#include "server/zab/log/memory_log.h"
#include "server/zab/log/outbox.h"

namespace paddock::zab {

class LocalLog {
 public:
  // Commits the recovered log up to its commit point. All but `recovered` must outlive this object.
  LocalLog(const Context& context, Configs& configs, Outgoing& out, const store::Recovered& recovered,
           Random random);

  DiskState disk;
  MemoryLog memory;
  LocalIdentity identity;
  LogTrust trust;
  Outbox outbox;

  // What a vote reports.
  Position position() const { return {disk.epochs().current, disk.last_logged()}; }

  // Fails if a leader's transaction must not be logged.
  Status check_txn(Zxid zxid, const quorum::Buffer& txn) const;
  DiskSeq append(Zxid zxid, Bytes&& txn) {
    propose_config_in(txn, /*is_from_leader=*/true);
    const DiskSeq logged = disk.append(zxid, txn);
    memory.append(zxid, std::move(txn));
    return logged;
  }
  void commit_to(Zxid zxid) {
    memory.commit_to(zxid, out_);
    configs_.commit_to(memory.last_committed());
  }
  // Both store the epoch with identity.next_lineage(): as the accepted one, and as the current one.
  DiskSeq accept_epoch(uint32_t epoch) {
    return disk.accept_epoch(epoch, encode_lineage(identity.next_lineage()));
  }
  DiskSeq enter_epoch(uint32_t epoch) { return disk.enter_epoch(epoch, identity.encode_for_disk()); }
  // Stores a change of identity.lineage() with the current epoch. Requires: no later epoch is being entered.
  void store_lineage() { disk.write_lineage(encode_lineage(identity.lineage())); }
  // The current epoch is established.
  void forget_previous_voters() {
    if (identity.forget_previous_voters()) store_lineage();
  }
  // Call it before a leader's snapshot or transaction of this zxid is written.
  void prepare_to_receive(Zxid zxid) {
    if (zxid > Zxid{} && identity.disown_standalone_data(zxid)) store_lineage();
  }
  // Finds the pending configuration again after the log was truncated or replaced.
  void rescan_configs();
  // Precedes it if the whole tail is the leader's.
  void note_foreign_configs();

  // --- A configuration that another server knows to be committed
  bool is_later_config(const std::string& text) const;
  // Returns true if it changes how this server votes.
  bool adopt_config(const std::string& text);
  void adopt_snapshot_config(const std::string& text);

 private:
  void propose_config_in(const Bytes& txn, bool is_from_leader = false);
  void note_if_foreign(const Membership& received);
  void distrust_members(const Fault& why);

  const Context& context_;
  Configs& configs_;
  Outgoing& out_;
};

// The error for a later configuration that cannot be parsed. Ignoring it would leave an outdated quorum.
Fault unreadable_config(const Fault& why);

}  // namespace paddock::zab
