// A start: finds out what the directories hold, refuses what may have forgotten a promise (rule "forgotten
// promises"), and sets up what was never used.
//
// Invariant: FORMAT is written last. A directory with it must hold everything; one without it holds nothing
// that was ever promised.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/checkpoint/checkpoint.h"
#include "server/store/contract.h"
#include "server/store/directory/base.h"
#include "server/store/env.h"
#include "server/store/log/wal.h"
#include "server/store/store.h"

namespace paddock::store {

struct OpenedStore {
  StoreDirectories directories;
  Base base;
  std::unique_ptr<File> data_lock;
  std::unique_ptr<File> log_lock;  // none if both directories are the same
  std::unique_ptr<Wal> wal;
  std::unique_ptr<Checkpoint> checkpoint;  // null: to be filled from the base's snapshot
  Zxid noted_checkpoint;                   // in the log
  bool damaged = false;                    // Recovered::damage is told
  std::string repaired;                    // the corruption that this start has quarantined or removed
  std::vector<std::string> leftovers;      // Store::leftovers()
  Recovered recovered;
};

// An export decides nothing on the server's behalf: it refuses corrupt files instead of quarantining them,
// leaves ZooKeeper's data where it is, and leaves a copied directory marked as a copy.
enum class OpenFor { serving, exporting };

// `name`: of the subdirectory in dataDir and dataLogDir. Quarantined data has another one.
Result<OpenedStore> open_store(Env& env, const StoreOptions& options, znode::State& state,
                               OpenFor purpose = OpenFor::serving, const std::string& name = "paddock");

// Predicts how a start treats ZooKeeper's files beside this server's data. Returns its fault, or a line
// for the operator, or nothing. If there are such files, it recovers the data through `scratch`, whose
// changes must not reach the disk.
Result<std::string> foresee_java_data(Env& scratch, const StoreOptions& options, const znode::Options& tree);

}  // namespace paddock::store
