// TableSet: the tables that make up the checkpoint, and the manifest that lists them.
//
// Threads: the checkpoint's owner adds tables, and the merger replaces them. Any thread may take a version.
//
// Invariants
// 1. A change takes effect when a new manifest is renamed over the old one. Before that, the content and the
//    name of every table that it lists are durable.
// 2. A file is removed only if no durable manifest lists it and no scan can read it. With a Retention, it
//    then stays for copies of the running server, as does each manifest (copied_checkpoint.h).
// 3. After the first fault no manifest is written, and every change returns that fault.
// 4. The directory is a valid LevelDB database with all tables at level 0. LevelDB looks up kMarkKey in the
//    table with the highest number first, so only the tables of deltas contain it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/checkpoint/mark.h"
#include "server/store/checkpoint/table.h"
#include "server/store/copy/retention.h"
#include "server/store/env.h"
#include "znode/checkpoint/delta.h"

namespace paddock::store {

std::string table_path_in(const std::string& directory, uint64_t number);
// The file that CURRENT names.
Result<std::string> current_manifest_name(Env& env, const std::string& directory);
bool is_kept_manifest(std::string_view name);

// Receives the number of further bytes of keys and values that have gone into a table.
using OnDeltaProgress = std::function<void(size_t)>;

class TableSet {
 public:
  struct Version {
    Tables tables;             // roughly by age, the oldest first
    uint64_t state_bytes = 0;  // as in the last delta
    uint64_t rebuilds = 0;     // calls of finish_rebuild()

    // The table with the newest kMarkKey, or null.
    std::shared_ptr<Table> marked() const;
  };

  TableSet(Env& env, std::string directory, std::function<void(const Fault&)> on_corruption = {},
           std::shared_ptr<Retention> retention = {})
      : env_(env),
        directory_(std::move(directory)),
        on_corruption_(std::move(on_corruption)),
        retention_(std::move(retention)) {}
  // Removes the files that are kept for copies.
  ~TableSet();

  const std::string& directory() const { return directory_; }

  // Reads the manifest. What an earlier version left in LevelDB's log becomes a table, which is not listed
  // before take_over(). Requires: it is the first call.
  Status recover();
  // recover() met an invalid record, and ignored everything from there on.
  bool is_broken() const { return is_broken_; }
  // Rewrites the manifest and CURRENT, which a failed sync may have left only in the page cache, and removes
  // the files that are not listed. Only the first call does anything.
  Status take_over();

  Version version() const;
  // The value of the newest kMarkKey.
  Result<std::optional<std::string>> read_mark() const;
  uint64_t written_bytes() const { return written_bytes_; }

  // Adds the delta as a table, atomically and durably. Of its entries for one key, the last one counts.
  Status add(znode::Delta delta, TableCompression compression = TableCompression::none,
             const OnDeltaProgress& on_progress = {});
  TableWriter new_table(TableCompression compression = TableCompression::none);
  // Replaces `inputs` with `output`, which may be null, atomically and durably.
  Status replace(const Tables& inputs, std::shared_ptr<Table> output);
  // Removes the files of replaced tables that nobody reads any more.
  Status remove_replaced();
  // Whether a reader holds such a table.
  bool has_replaced() const;
  // Gives up the files that are kept for copies, at the next remove_replaced().
  void give_way();
  // The size of all files except those that are kept for copies.
  uint64_t file_bytes() const;

  // Records `done` if it is the first fault. Returns the first fault, if there has been one.
  Status note(const Status& done);

  // --- Corruption (checkpoint_rebuild.h)
  // A table of a version with this number of `rebuilds` could not be read. Returns `fault` if nobody repairs
  // it.
  Status note_corruption(const Fault& fault, uint64_t rebuilds);
  bool is_corrupt() const { return is_corrupt_; }
  // Writes a table whose entries are older than those of every delta. It is not listed, and a fault is not
  // kept.
  Result<std::shared_ptr<Table>> write_oldest_table(znode::Delta entries);
  // Replaces `corrupt` with `rebuilt`, atomically and durably.
  Status finish_rebuild(const Tables& corrupt, Tables rebuilt);
  // Compares the manifest and CURRENT with what was written.
  Status verify_manifest() const;
  Status rewrite_manifest();

 private:
  Status recover_logs(const Manifest& manifest);
  Result<std::shared_ptr<Table>> write_table(znode::Delta delta, uint64_t sequence,
                                             TableCompression compression = TableCompression::none,
                                             const OnDeltaProgress& on_progress = {});
  Status commit(Version next);
  Status remove_unlisted();
  Status keep_manifest(const std::string& content);
  std::string table_path(uint64_t number) const { return table_path_in(directory_, number); }

  Env& env_;
  const std::string directory_;
  const std::function<void(const Fault&)> on_corruption_;
  const std::shared_ptr<Retention> retention_;  // null: nothing is kept for copies
  std::atomic<bool> is_corrupt_ = false;        // changed under mutex_
  std::atomic<uint64_t> next_file_ = 2;
  std::atomic<uint64_t> last_sequence_ = 0;
  std::atomic<uint64_t> written_bytes_ = 0;

  // Fixed before the merger starts.
  std::string manifest_name_ = "MANIFEST-000001";
  bool is_broken_ = false;
  bool is_taken_over_ = false;

  mutable std::mutex mutex_;  // protects the fields below, and is held during a commit
  Version version_;
  std::string manifest_content_;
  std::vector<std::pair<std::weak_ptr<Table>, SupersededFiles::Entry>> replaced_;
  SupersededFiles superseded_;
  SupersededFiles::Entry kept_manifest_;  // of the current version
  uint64_t commits_ = 0;
  Status status_ = ok_status();
};

// The paths of the tables in `directory` that its manifest does not list. Changes nothing. Fails unless the
// manifest is intact.
Result<std::vector<std::string>> unlisted_tables(Env& env, const std::string& directory);

}  // namespace paddock::store
