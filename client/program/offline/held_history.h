// What is known of the history that one server holds: as the server says it (`hist`), or as its files do.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/directory/layout.h"
#include "server/zab/identity/log_summary.h"
#include "znode/state.h"

namespace paddock::client::tools {

struct HeldHistory {
  std::string where;    // a server's address, or a data directory
  std::string trouble;  // why nothing is known; everything below is empty then
  zab::LogSummary account;
  uint32_t epoch = 0;
  Zxid last;  // committed
  int64_t nodes = 0;
  int64_t written_ms = 0;  // wall clock; 0: never
  int64_t etcd_revision = 0;  // 0: there is no keyspace, or it is not known
  std::string reason;      // why it does not serve, if that is its history
  int64_t server = 0;      // its id and its dataDir, which it reports only while it has no leader
  std::string data_dir;
};

// The answer to `hist`.
HeldHistory parse_hist(std::string_view server, std::string_view text);
// Fills in what follows from a stored state, its current epoch and its encoded lineage.
void describe_state(HeldHistory& held, const znode::State& state, uint32_t epoch, std::string_view lineage);
// Of a stopped server. `place` is a store, or the directories that hold the server's own.
HeldHistory read_held_history(const store::StoreDirectories& place);

// Which of them hold one history: a number for each, from 0; -1 for who holds none, or is not known.
std::vector<int> tell_apart(const std::vector<HeldHistory>& held);

}  // namespace paddock::client::tools
