#include "server/zab/log/local_log.h"

#include "protocol/membership/membership_lines.h"
#include "server/zab/membership/reconfig.h"
#include "server/zab/membership/stored_configs.h"

namespace paddock::zab {

Fault unreadable_config(const Fault& why) {
  return make_fault("the ensemble's configuration cannot be read here, so this server does not join: {}",
                    why.message);
}

LocalLog::LocalLog(const Context& context, Configs& configs, Outgoing& out, const store::Recovered& recovered,
                   Random random)
    : disk(recovered),
      // A standalone server has no learner that could need a DIFF.
      memory(recovered, context.is_standalone() ? 0 : context.options.commit_cache_count),
      identity({context, configs, disk, memory}, recovered, random),
      context_(context),
      configs_(configs),
      out_(out) {
  if (const auto& foreign = context.options.foreign_config) configs.ignore_through(foreign->version);
  rescan_configs();
  if (context.options.unreadable_members) distrust_members(*context.options.unreadable_members);
  commit_to(recovered.confirmed.value_or(recovered.commit_point));
  // The lineage of older data is derived from its tree, which will change, so it is stored now.
  const bool is_derived =
      recovered.lineage.empty() && (identity.lineage().voters || recovered.from_zookeeper);
  if (is_derived && !context.is_standalone() && identity.summary().log.state == LogSummary::State::intact)
    store_lineage();
}

Status LocalLog::check_txn(Zxid zxid, const quorum::Buffer& txn) const {
  if (zxid.counter() == 0) return make_fault("{:#x} is the start of an epoch, not a transaction", zxid.value);
  if (context_.options.check_txn) {
    if (auto valid = context_.options.check_txn(zxid, txn.view()); !valid) return valid;
  }
  if (!context_.options.reconfig_enabled) return ok_status();
  const Status readable = check_membership_in(txn.view());
  return readable ? readable : Status(unreadable_config(readable.fault()));
}

void LocalLog::propose_config_in(const Bytes& txn, bool is_from_leader) {
  if (!context_.options.reconfig_enabled) return;
  const auto next = membership_in(txn.view());
  if (!next) return;
  if (is_from_leader) note_if_foreign(*next);
  if (next->version > configs_.ignored_version()) configs_.propose(*next);
}

// A leader that has begun its epoch with an earlier configuration than its data holds ignores the later one.
// Apache ZooKeeper reports no lineage, but its vote has already given this server any numbered configuration.
void LocalLog::note_if_foreign(const Membership& received) {
  const Lineage& leader = identity.next_lineage();
  if (leader.marks.empty() || !leader.voters || received.version <= configs_.ignored_version()) return;
  const EpochMark& mark = leader.marks.back();
  const bool is_ignored =
      mark.token != 0 ? leader.voters->version < received.version : configs_.committed().version == 0;
  if (is_ignored && Zxid{received.version}.epoch() < mark.epoch &&
      have_disjoint_addresses(configs_.committed(), received))
    configs_.ignore_through(received.version);
}

void LocalLog::note_foreign_configs() {
  for (const LogEntry& entry : memory.tail()) {
    if (const auto received = membership_in(entry.txn.view())) note_if_foreign(*received);
  }
}

void LocalLog::rescan_configs() {
  configs_.withdraw();
  if (!context_.options.reconfig_enabled) return;
  for (const LogEntry& entry : memory.tail()) propose_config_in(entry.txn);
  for (const LogEntry& entry : memory.tail()) {
    const Status readable = check_membership_in(entry.txn.view());
    if (!readable) distrust_members(readable.fault());
  }
}

bool LocalLog::is_later_config(const std::string& text) const {
  return context_.options.reconfig_enabled && version_in(text) > configs_.committed().version;
}

bool LocalLog::adopt_config(const std::string& text) {
  if (!is_later_config(text)) return false;
  const auto later = parse_membership(text);
  if (!later) {
    const bool could_vote = !identity.may_have_lost_promises();
    distrust_members(later.fault());
    return could_vote && identity.may_have_lost_promises();
  }
  if (later->members.empty()) return false;
  configs_.adopt(*later);
  return true;
}

void LocalLog::adopt_snapshot_config(const std::string& text) {
  if (const auto received = parse_membership(text)) note_if_foreign(*received);
  if (version_in(text) > configs_.ignored_version()) adopt_config(text);
}

void LocalLog::distrust_members(const Fault& why) {
  identity.distrust_members();
  out_.emit(MembershipUnreadable{why.message});
}

}  // namespace paddock::zab
