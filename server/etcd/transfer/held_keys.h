// How a restore of the whole keyspace keeps locks exclusive. A holder finds out about a loss only when it
// renews its lease. So every lease becomes final: its renewals fail, and it lasts one more TTL. Until then
// the keys that are leased at the moment of the restore stay, with their creation revisions. Pure.
//
// Example: a client takes /lock/7 after the backup, with a TTL of 60 s. After the restore the key is still
// first in its queue. The client's next renewal fails, and the key is deleted 60 s after the restore.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/etcd/index.h"
#include "server/etcd/layout.h"

namespace paddock::etcd {

// For Header::lock_delay: the default TTL of a session in etcd's Go client.
inline constexpr int64_t kDefaultLockDelayMs = 60'000;

// The stored record of a final lease, for a keyspace with this lease clock.
std::string final_lease(int64_t ttl_s, int64_t lease_clock_ms);
// The same for the stored record of a backup. Malformed data is returned as it is.
std::string finalized_lease(std::string_view record, int64_t lease_clock_ms);

// Hashes of a backup's puts: 8 bytes for each.
struct BackupPuts {
  // Takes the data of a log node.
  void add(std::string_view change);
  static BackupPuts of(const znode::State& backup);

  std::vector<size_t> hashes;
};

// A copy of the leased keys of the keyspace that is being replaced.
class HeldKeys {
 public:
  // Takes as many as fit into `max_bytes` of a transaction: first the contenders of locks and elections, and
  // then the keys with the shortest TTL, which puts Kubernetes' events last.
  HeldKeys(const Index& index, const std::function<int64_t(int64_t lease)>& ttl_s_of, size_t max_bytes);

  // The longest TTL of a contender that did not fit, or 0.
  int64_t lock_delay_ms() const { return lock_delay_ms_; }

  // The paths and data of the znodes to create or overwrite in the restored keyspace, a parent before its
  // children. `revision` must be above those of both keyspaces. A key that the backup has without a lease
  // keeps the backup's value, because the end of the lease would delete it.
  std::vector<std::pair<std::string, std::string>> nodes(const BackupPuts& backup, const Header& header,
                                                         int64_t revision) const;

 private:
  struct Held {
    std::string put;  // an encoded KeyValue
    int64_t ttl_s = 0;
  };

  std::vector<Held> keys_;
  int64_t lock_delay_ms_ = 0;
};

}  // namespace paddock::etcd
