// Scrubber: a thread that verifies a running server's files and memory, repairs corrupt files from memory,
// and gives back the space of deleted data (docs/internals/disk.md, "Scrub and repair").
//
// Threads: all calls come from the state's thread, which also hands work to the store. The scrubber reads the
// state only there, in short tasks that serve() runs.
//
// Invariants
// 1. A corrupt file is removed only when a durable checkpoint without it has been verified against the
// digest.
// 2. Only a scrub is rate limited. A repair interrupts it, and it then begins again.
// 3. A repair that fails leaves the old files, and is repeated with a growing delay.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "server/store/env.h"
#include "server/store/scrub/scrub_options.h"
#include "server/store/scrub/scrub_status.h"
#include "znode/digests/state_check.h"
#include "znode/state.h"

namespace paddock::store {

class Store;

struct ScrubHooks {
  // --- Called within serve()
  // Null while the state is being replaced, or is known to be wrong.
  std::function<const znode::State*()> state;
  // One step of `check`. The owner handles a mismatch.
  std::function<znode::StateCheck::Result(znode::StateCheck& check, size_t bytes)> check_state;
  // Begins or continues a delta, and hands it to the store once it is complete.
  std::function<void()> advance_delta;

  // --- Called on the scrubber's thread
  std::function<void()> wake;  // must make the owner call serve()
  std::function<WallTime()> clock;
  std::function<void(const ScrubEvent&)> report;
  // The change history repairs itself. Both may be unset.
  std::function<void(Env& reader, const std::function<bool()>& is_interrupted)> verify_history;
  std::function<std::vector<std::string>()> take_history_repairs;
};

class Scrubber {
 public:
  // `store` must stay open until finish() or the destructor has returned.
  Scrubber(Store& store, const ScrubOptions& options, ScrubHooks hooks);
  // Abandons whatever is in progress.
  ~Scrubber();
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  void serve();
  // Starts a scrub, after the one that is running. Returns ScrubStatus::scrubs as of its end.
  int64_t start_scrub();
  void adjust(const ScrubOptions& options);
  // Any thread.
  ScrubStatus status() const;
  // For a shutdown, which discards the copy in memory. Verifies the small files, and the log and the
  // checkpoint for up to `search`. Then makes one attempt to repair what is corrupt, and stops the thread.
  void finish(std::chrono::milliseconds search);

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::store
