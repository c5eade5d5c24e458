#include "server/replica/history_report.h"

#include "protocol/base/hex.h"
#include "server/replica/wait_advice.h"

namespace paddock::replica {

HistoryStatus report_history(const zab::Engine& engine, const ReplicaOptions& options,
                             StateMachine& machine) {
  const zab::LogSummary account = engine.status().log_summary();
  HistoryStatus status;
  status.name = account.lineage.name();
  status.epoch = engine.status().epochs().current;
  status.committed = account.committed;
  status.logged = engine.status().last_logged();
  status.node_count = static_cast<int64_t>(machine.state().tree().node_count()) + 1;
  if (account.state != zab::LogSummary::State::empty) status.last_written_ms = machine.last_write_ms();
  if (account.lineage.voters) {
    for (const auto& [id, member] : account.lineage.voters->members) status.voters.push_back(id.value);
  }
  status.account = to_hex(zab::encode_log_summary(account));
  status.outlook = explain_wait(engine, options);
  status.server = options.engine.self.value;
  if (engine.status().role() == zab::Role::looking) status.data_dir = options.data_dir;
  return status;
}

}  // namespace paddock::replica
