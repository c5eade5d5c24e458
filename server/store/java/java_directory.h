// What a Java server left in its version-2 directories (docs/protocol/disk.md), read as Java reads it at a
// start: the newest snapshot that is whole, the log behind it, the epochs. Nothing is changed. Files are read
// in pieces, because ZooKeeper lets a log grow to gigabytes, whatever the size of its tree.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/quorum/snapshot_stream.h"
#include "server/store/contract.h"
#include "server/store/directory/layout.h"
#include "server/store/env.h"
#include "server/store/java/java_log.h"
#include "znode/state.h"

namespace paddock::store {

struct JavaFile {
  std::string path;
  Zxid zxid;  // of its name
};

// "snapshot.1f.gz" with the prefix "snapshot." gives 0x1f; nothing for another name. Java takes a number that
// is none for -1: such a file is never looked at.
std::optional<Zxid> zxid_in_java_name(std::string_view name, std::string_view prefix);
// Oldest first.
Result<std::vector<JavaFile>> java_snapshots(Env& env, const JavaDirectories& from);
Result<std::vector<JavaFile>> java_logs(Env& env, const JavaDirectories& from);
// A fault if one of the two directories holds what belongs into the other, as it may when dataLogDir was set
// or changed and the files were not moved: half of the data would be missing. Java does not start then,
// either.
Status expect_files_in_place(Env& env, const JavaDirectories& from);
// Whether there is any of them, or a promise.
Result<bool> has_java_data(Env& env, const JavaDirectories& from);

struct JavaSnapshotFile {
  JavaFile file;
  Zxid fuzzy;               // it may hold transactions up to this one
  std::string passed_over;  // what is wrong with newer ones; empty if there are none
};
// A snapshot's bytes as read_java_snapshot() takes and has verified them, of a compressed one too unless it
// is snappy's. Unlike the other functions, it holds the whole file in memory.
Result<std::string> read_java_snapshot_file(Env& env, const std::string& path);
// The newest that is whole; a zxid of -1 and no path if there is none at all. A fault if there are some
// and none can be read, or a newer one is compressed by snappy.
Result<JavaSnapshotFile> newest_java_snapshot(Env& env, const JavaDirectories& from);

// Gives the elements of a snapshot to `visitor`, which may have got some of them after a fault. Returns
// JavaSnapshotFile::fuzzy.
Result<Zxid> visit_java_snapshot(Env& env, const JavaFile& file, quorum::SnapshotVisitor& visitor);
// Replaces what `state` holds. A file without a path gives the tree of a server that has never been used.
Status load_java_snapshot(Env& env, const JavaFile& file, znode::State& state);

// Calls `visit` for each entry of a log until it fails. Ends and faults are those of read_java_log().
Status visit_java_log(Env& env, const std::string& path, int32_t max_entry,
                      const std::function<Status(const JavaLogEntry&)>& visit);
// The largest transaction that a ZooKeeper server with these settings reads from its log.
int32_t max_java_entry(const znode::Options& options);

// Gives `take` the transactions above `above`, in groups, as Wal::append_group wants them. Transactions up
// to `fuzzy` lose their digests: the snapshot may hold some of them already, so that a digest in between
// means nothing.
using TakeTransactions = std::function<Status(const std::vector<Append>&)>;
Status read_java_history(Env& env, const JavaDirectories& from, Zxid above, Zxid fuzzy, int32_t max_entry,
                         const TakeTransactions& take);

// `last`: the last transaction of snapshot and log. A fault where Java would not start.
Result<Epochs> read_java_epochs(Env& env, const JavaDirectories& from, Zxid last);

}  // namespace paddock::store
