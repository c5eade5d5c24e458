// SnapshotWriter: writes a file as `etcdctl snapshot save` gets it, a bbolt database followed by its SHA-256.
// It takes the records that scan_snapshot() yields, in the same order. Like BoltWriter it needs two passes.
//
// The file names no version of etcd and no members. `etcdutl snapshot restore` adds the members, and a
// version would only keep earlier releases of etcd from reading it.
//
// Threads: one. It performs no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/hash.h"
#include "protocol/etcd_snapshot/bolt_writer.h"
#include "protocol/etcd_snapshot/import_messages.h"

namespace paddock::etcd_snapshot {

// Appends the key under which etcd stores a put or a deletion.
void append_revision_key(std::string& out, const Record& change);

class SnapshotWriter {
 public:
  // A writer that only measures. The counts of the manifest are ignored.
  explicit SnapshotWriter(const Manifest& manifest);
  // `database_size`: what finish() returned after the same calls on a measuring writer.
  SnapshotWriter(const Manifest& manifest, uint64_t database_size);
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  // Requires: the record passes check_record(), apart from its limits on revisions. Roles and users come in
  // the order of their names, and leases in the order of their ids as unsigned numbers.
  void add(const Record& record);
  // Returns the size of the database, without the checksum.
  uint64_t finish();

  // The bytes of the database that are written but not yet taken.
  size_t pending() const { return output_.size() - taken_; }
  // Removes at most `limit` of them. The result is valid until the next call of add() or finish().
  std::string_view take(size_t limit);
  // The end of the file. Requires: the whole database is taken. Call it once.
  std::string checksum() { return digest_.finish(); }

 private:
  // In the order in which they are written.
  enum class Bucket : uint8_t { roles, users, leases, changes, rest };

  void enter(Bucket bucket);
  void add_compaction(std::string_view name);

  const Manifest manifest_;
  std::string output_;
  size_t taken_ = 0;
  BoltWriter bolt_;
  Bucket bucket_ = Bucket::roles;
  int64_t last_revision_ = 1;
  std::string key_;
  Sha256 digest_;
};

}  // namespace paddock::etcd_snapshot
