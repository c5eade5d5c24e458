// A first start on a Java server's data directory: its snapshot, log and epochs become ours, and its
// directories get another name, because a Java server that came back on them would break promises made since.
//
// The import builds the tree once before it commits, so data that is malformed or too large for the memory
// stays ZooKeeper's. A start holds its log in memory, so all but the end of a long log is applied to that
// tree.
//
// Invariants
// 1. Until FORMAT is written everything is still Java's, unchanged; from then on everything is ours.
// 2. IMPORTING is there from before the first change until version-2 is renamed, so that a start after a
//    crash knows what it may remove, or what is left to be done.
// 3. Data counts as imported, and version-2 is renamed, only if the source is still as observe() found it.
//    IMPORTED records that state before either happens (java_manifest.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/directory/base.h"
#include "server/store/env.h"
#include "server/store/java/java_directory.h"
#include "server/store/java/java_manifest.h"
#include "server/store/log/wal.h"
#include "znode/options.h"

namespace paddock::store {

class JavaImport {
 public:
  // At most this much memory goes to the transactions that stay in the log. A leader can truncate these. If
  // it lacks an earlier one, it has to send a snapshot.
  static constexpr size_t kMaxTailBytes = 16 << 20;

  // `from`: where version-2 may be. `log_suffices`: a log that nothing is missing from needs no snapshot.
  JavaImport(Env& env, JavaDirectories from, StoreDirectories to, const WalOptions& options,
             const znode::Options& tree = {}, bool log_suffices = false);

  // Records the state of the source. Call it before anything that decides on the source's content.
  Status observe();
  // Everything but FORMAT. Removes what an earlier attempt left, and after a fault what this one wrote.
  // Requires: observe(); no FORMAT in dataDir.
  Status run();
  // For a source without a snapshot. Changes nothing.
  Status expect_whole_log();
  // Whether finish() may complete an interrupted import. False if ZooKeeper may have written since.
  Result<bool> can_finish() const;
  // Renames version-2. Requires: FORMAT is durable, and IMPORTING exists.
  Status finish();

  // A copy without deletions can bring back the files of version-2 from before an import. Returns the import
  // record if it covers them. Changes nothing. Requires: there are such files, beside the guard files.
  Result<std::optional<ImportRecord>> find_stale_copy() const;
  Status retire_stale_copy(const ImportRecord& record);

  // Beside data of ours that the Java server's continue: they become the base behind `base`, at once or not
  // at all. `promised`: what this server's epochs must not fall below. Requires: observe().
  Status run_behind(const Base& base, const Epochs& promised);
  // Renames version-2, whose data count no more. Requires: observe().
  Status retire();

 private:
  Status copy();
  Status expect_unchanged() const;
  Status record();
  Result<std::string> free_suffix(const std::string& directory, std::string_view reserved = {}) const;
  Status remove_earlier_attempt();
  Status write_base(const JavaSnapshotFile& snapshot, uint64_t number, const Epochs& promised);
  Status put_aside(const std::string& directory, std::string_view reserved_suffix = {});

  Env& env_;
  const JavaDirectories from_;
  const StoreDirectories to_;
  const WalOptions options_;
  const znode::Options tree_;
  const bool log_suffices_;
  JavaManifest source_;
};

}  // namespace paddock::store
