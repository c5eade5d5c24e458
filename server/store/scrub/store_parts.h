// The parts of a store that the scrubber works on. The store owns them, and outlives the scrubber.
#pragma once

#include <string>

#include "server/store/checkpoint/checkpoint_thread.h"
#include "server/store/log/log_thread.h"
#include "server/store/read_thread.h"
#include "server/store/scrub/scrub_ledger.h"

namespace paddock::store {

struct StoreParts {
  Env& env;
  std::string directory;  // dataDir/paddock
  SpaceGauge free_bytes;  // of its volume
  CheckpointThread& checkpoint;
  LogThread& log;
  ReadThread& reads;
  const LogPins& pins;
  MetadataFiles& metadata;
  ScrubLedger& ledger;
  Fatal& fatal;
};

}  // namespace paddock::store
