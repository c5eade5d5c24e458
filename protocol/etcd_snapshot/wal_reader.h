// WalReader: summarizes the write-ahead log of etcd 3.4 to 3.7, without replaying it. The summary tells
// whether member/snap/db lacks writes, and whether etcd has run since `etcdutl snapshot restore`.
//
// The files are untrusted. Checksums are not verified. Threads: one.
#pragma once

#include <cstdint>
#include <istream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::etcd_snapshot {

struct WalMember {
  std::string name;
  std::vector<std::string> peer_urls;
};

struct WalSummary {
  uint64_t member_id = 0;
  uint64_t cluster_id = 0;
  uint64_t term = 0;  // the highest
  uint64_t last_index = 0;
  uint64_t snapshot_index = 0;
  std::vector<uint64_t> writes;           // the ascending indexes of changes to keys, leases, users and roles
  std::map<uint64_t, WalMember> members;  // the initial ones, by id
  bool is_complete = true;                // false: a file ends with a torn or malformed record

  // Whether it is as etcdutl wrote it: only the members, and a snapshot after them. An election ends term 1.
  bool is_fresh_restore() const;
  int64_t writes_after(uint64_t index) const;
};

class WalReader {
 public:
  // Reads one file up to its end or its first malformed record. Pass the files in the order of their names.
  void read(std::istream& file);
  const WalSummary& summary() const { return summary_; }

 private:
  void add_record(std::string_view record);
  void add_entry(std::string_view entry);

  WalSummary summary_;
};

// Reads DIRECTORY/*.wal. Fails if there is no such file, or one cannot be read.
Result<WalSummary> summarize_wal(const std::string& directory);

}  // namespace paddock::etcd_snapshot
