// Backup: one tree in a folder of backups: of when it is, and which blocks it is made of. Pure.
//
//   paddock-backup 1
//   time_ms 1798055205000
//   zxid 0x10000001f
//   nodes 1204
//   block <sha-256 of it> <its bytes>        in their order: they are a snapshot file of ZooKeeper's
//   ...
//   sha256 <of all lines above>
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::client::shell {

struct BackupBlock {
  std::string name;
  uint64_t bytes = 0;
  friend bool operator==(const BackupBlock&, const BackupBlock&) = default;
};

struct Backup {
  int64_t time_ms = 0;  // since 1970, by the clock of whoever took it
  int64_t zxid = 0;     // the last transaction that it holds
  uint64_t nodes = 0;
  std::vector<BackupBlock> blocks;
  bool is_pre_restore = false;  // the tree that a restore replaced; only the file name records this
  friend bool operator==(const Backup&, const Backup&) = default;

  uint64_t bytes() const;
  // "20261222T200005Z-000000010000001f", with "-pre-restore" at the end for such a backup.
  std::string name() const;
};

// The time, the zxid and the kind that a file name states. Nothing: it is not the name of a backup.
std::optional<Backup> parse_backup_name(std::string_view name);

std::string encode_backup(const Backup& backup);
// A fault says what is wrong, without the name of the file.
Result<Backup> decode_backup(std::string_view text);

// In hexadecimal digits.
std::string sha256_of(std::string_view bytes);

}  // namespace paddock::client::shell
