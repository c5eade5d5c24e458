// Reads a file from `etcdctl snapshot save`, of etcd 3.4 to 3.7: a bbolt database followed by its SHA-256.
//
// The file is untrusted. The functions perform no I/O themselves. Their faults are sentences about the file
// that begin with "it", unless they come from one of the arguments.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "protocol/base/result.h"
#include "protocol/etcd_snapshot/bolt_file.h"
#include "protocol/etcd_snapshot/import_messages.h"

namespace paddock::etcd_snapshot {

enum class Checksum : uint8_t {
  required,
  skipped,  // for a copy of a member's database file, which has none
};

// Reads the whole file, and returns the size of the database in it.
Result<uint64_t> verify_snapshot(const ReadAt& read, uint64_t file_size, Checksum checksum);

struct SnapshotInfo {
  Manifest manifest;
  std::string etcd_version = {};  // of the cluster, such as "3.7.0"; empty if unknown
  bool has_corruption_alarm = false;
  uint64_t applied_index = 0;  // the last entry of etcd's WAL that the file includes
};

// The record is valid during the call. A fault ends the scan.
using RecordVisitor = std::function<Status(const Record&)>;

// Visits the roles, the users, the leases, and then the changes in the order of their revisions. Every record
// has passed check_record(), and no role, user or lease occurs twice.
Result<SnapshotInfo> scan_snapshot(const ReadAt& read, uint64_t database_size, const RecordVisitor& visit);

}  // namespace paddock::etcd_snapshot
