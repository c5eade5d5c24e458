// PastFiles: the files of one server's history (server/history/history_store.h), as far as crashes go, and what must
// hold of them. What was written before a checkpoint is kept; a power cut loses the rest.
//   U1  a history tells of committed transactions alone, and of each what was there before
//   U2  it misses nothing: each piece begins where the one before ends, unless a snapshot came between, or
//       it reports that it has skipped a corrupt node
//   U3  it has all that the checkpoint of the same base holds, so a start goes on with it. Excepted is a
//       checkpoint at the beginning of an epoch
//
// Owner: a server; it outlives the server's processes.
#pragma once

#include <optional>
#include <vector>

#include "server/history/resume.h"
#include "server/history/batch.h"
#include "server/store/contract.h"
#include "tests/sim/chronicle.h"

namespace paddock::sim {

class PastFiles {
 public:
  // How far they go, if they go on from what is recovered.
  std::optional<history::ResumePoint> start(ServerId server, const history::BaseInUse& base,
                                  const store::Recovered& recovered);
  // A batch of a state that is stored in `base`. `before_checkpoint`: deltas follow. `is_corrupt`: this process
  // has found corruption in its memory.
  void take(ServerId server, const std::vector<history::Batch>& pieces, uint64_t base, bool before_checkpoint,
            bool is_corrupt, const Chronicle& chronicle);
  void crash(bool lossy);

 private:
  std::optional<history::ResumePoint> written_;
  std::optional<history::ResumePoint> durable_;
};

}  // namespace paddock::sim
