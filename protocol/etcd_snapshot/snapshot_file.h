// SnapshotFile: a file from `etcdctl snapshot save` that has been verified completely.
//
// Threads: one. Every fault names the file. The functions block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/etcd_snapshot/snapshot_reader.h"

namespace paddock::etcd_snapshot {

class SnapshotFile {
 public:
  struct Summary {
    SnapshotInfo info;
    int64_t keys = 0;     // at the newest revision
    int64_t changes = 0;  // puts and deletions that are not compacted
    int64_t leases = 0;
    int64_t users = 0;
    int64_t roles = 0;
    int64_t largest_bytes = 0;  // of a record
    // The last revision with more changes than a server accepts, or 0. The history up to it is left out.
    int64_t cutoff = 0;
    std::string largest_key = {};  // empty if that record is not a change
    bool has_checksum = false;     // false for the database file of a member
  };

  // `is_cancelled` ends this and later functions with a fault. `on_record` shows the progress of this one.
  static Result<std::unique_ptr<SnapshotFile>> open(const std::string& path, Checksum checksum,
                                                    bool (*is_cancelled)() = nullptr,
                                                    std::function<void()> on_record = {});
  ~SnapshotFile();
  SnapshotFile(const SnapshotFile&) = delete;
  SnapshotFile& operator=(const SnapshotFile&) = delete;

  const Summary& summary() const { return summary_; }
  int64_t modified_ms() const { return modified_ns_ / 1'000'000; }
  // Reads the records again. Fails at the end if the file has been modified since it was opened.
  Status scan(const RecordVisitor& visit) const;

 private:
  SnapshotFile(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}

  Status verify(Checksum checksum);
  Status summarize();
  Status find_survivors();
  Status visit_placeholders(const RecordVisitor& visit) const;
  // Visits the records to import.
  Result<SnapshotInfo> scan_kept(const RecordVisitor& visit) const;
  Result<std::string> read(uint64_t offset, size_t size) const;
  ReadAt reader() const;
  Status expect_unmodified() const;
  Fault unusable(const Fault& cause) const;

  const std::string path_;
  const int descriptor_;
  bool (*is_cancelled_)() = nullptr;
  std::function<void()> on_record_;
  int64_t modified_ns_ = 0;
  uint64_t database_size_ = 0;
  Summary summary_;
  int64_t cutoff_ = 0;
  std::set<std::pair<int64_t, int64_t>> survivors_;  // revision and position of the puts that are live there
  // The keys whose deletion is the oldest change that the file has of them, at the compaction revision.
  std::vector<std::string> deleted_keys_;
};

}  // namespace paddock::etcd_snapshot
