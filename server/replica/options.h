// The settings of a replica. None changes while the server runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "server/history/recorder.h"
#include "server/zab/engine.h"

namespace paddock::replica {

// The server keeps the change history (server/history).
struct HistoryOptions {
  // The end of its files, if they continue the recovered state. Otherwise the history starts again.
  std::optional<history::ResumePoint> kept;
};

// A larger delta writes fewer bytes, because it holds each node once and skips short-lived ones. It needs
// memory and disk space, which only the host knows.
struct DeltaRoom {
  static constexpr size_t kMinBytes = 4 << 20;  // less counts as none
  static constexpr size_t kMaxBytes = 64 << 20;
  static constexpr size_t kLogFactor = 4;  // the log of a delta may be so many times `bytes`

  size_t bytes = 0;            // of surviving changes; 0: ReplicaOptions::delta_bytes applies
  bool is_store_busy = false;  // a delta is unwritten
};

struct ReplicaOptions {
  zab::EngineOptions engine;
  int32_t tick_ms = 3000;
  // In an ensemble, a server submits no further writes of its clients while this much is in flight. The
  // leader stops proposing at twice as much (rule "writers wait for a quorum").
  size_t write_window_bytes = 4 << 20;
  int64_t container_check_interval_ms = 60000;
  int32_t container_max_per_minute = 10000;
  // A delta for the checkpoint is cut when about this much has changed, unless the host has room for a larger
  // one (DeltaRoom).
  size_t delta_bytes = 4 << 20;
  std::optional<HistoryOptions> history;
  bool audit = false;           // HostWork::audit is filled
  bool read_only_mode = false;  // readers are served without a quorum
  bool local_sessions = false;  // a session may be known to one server only
  bool standalone = true;
  // A standalone server has the windows too, and the leader's window also counts the stored values that its
  // transactions make the servers copy.
  bool has_memory_limit = false;
  // Absolute. The replica only prints them, in commands for the operator.
  std::string data_dir = {};
  std::string log_dir = {};

  bool has_write_windows() const { return !standalone || has_memory_limit; }
};

}  // namespace paddock::replica
