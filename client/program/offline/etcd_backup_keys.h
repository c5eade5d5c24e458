// BackupKeys: finds the etcd keys with a prefix in the snapshot file of a backup. It keeps the newest put of
// each such key, and the tombstones. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/quorum/snapshot_stream.h"

namespace paddock::client::tools {

struct EtcdKey {
  std::string key;
  std::string value;
  int64_t lease = 0;
  int64_t mod_revision = 0;
  bool has_ended_lease = false;
};

class BackupKeys : private quorum::SnapshotVisitor {
 public:
  explicit BackupKeys(std::string prefix) : prefix_(std::move(prefix)) {}
  BackupKeys(const BackupKeys&) = delete;
  BackupKeys& operator=(const BackupKeys&) = delete;

  // The next bytes of the file. Requires: no earlier call has failed.
  Status add(std::string_view bytes);
  // Returns the keys that exist, in order. Fails if the file is incomplete. Call it once.
  Result<std::deque<EtcdKey>> finish();

  bool has_keyspace() const { return !log_path_.empty(); }
  int64_t revision() const { return revision_; }

 private:
  struct Put {
    int64_t position = 0;
    std::string value;
    int64_t lease = 0;
  };
  struct RangeDeletion {
    int64_t position = 0;
    std::string key;
    std::string end;
  };

  Status session(const quorum::SessionTimeout& /*session*/) override { return ok_status(); }
  Status acl(const quorum::SnapshotAcl& acl) override;
  Status node(const quorum::SnapshotNode& node) override;
  bool add_change(int64_t position, std::string_view data);

  const std::string prefix_;
  quorum::SnapshotParser parser_{*this, INT32_MAX, quorum::SnapshotClosing::nothing};
  size_t header_bytes_ = 16;  // of the file, still to be skipped
  std::unordered_set<int64_t> reserved_acls_;
  std::string log_path_;  // of the visible generation, with a final slash
  int64_t revision_ = 0;
  std::map<std::string, Put, std::less<>> puts_;
  std::vector<RangeDeletion> deletions_;
  std::unordered_map<int64_t, int64_t> revocations_;  // the newest position for each lease
};

}  // namespace paddock::client::tools
