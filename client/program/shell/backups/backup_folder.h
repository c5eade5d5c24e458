// BackupFolder: trees of an ensemble, taken at several times, in one folder. It holds what they share
// only once.
//
//   <folder>/backups/<Backup::name()>      which blocks it is made of (backup.h)
//   <folder>/blocks/<ab>/<sha-256>         abcdef...: a part of one snapshot file or several
//   <folder>/ORDER                         the names of the backups, one a line, in the order of taking
//   <folder>/ISOLATED                      exists once an isolated server has supplied a backup
//   <folder>/LOCK                          held by the writer; its mtime is the last run with --keep
//
// Invariants
// 1. A backup is listed when all of it is durable. The next backup reuses the blocks that a killed one left.
// 2. Nothing is given out that has another checksum than it had.
// 3. A block that a new backup has in common with others is read and compared; one that has rotted is
//    replaced.
// 4. ORDER may be missing, incomplete or name removed backups. Earlier versions do not write it.
// 5. Root gives its files to the folder's owner, and writes through no link inside the folder.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/shell/backups/backup.h"
#include "client/program/shell/backups/backup_catalog.h"
#include "protocol/base/result.h"

namespace paddock::client::shell {

class BackupFolder {
 public:
  explicit BackupFolder(std::string path) : path_(std::move(path)) {}
  ~BackupFolder();
  BackupFolder(const BackupFolder&) = delete;
  BackupFolder& operator=(const BackupFolder&) = delete;

  // Before anything is written: makes the folder, and keeps others from writing. A fault: one does.
  Status begin_writing();

  // The backups that have a backup's name, damaged ones included. A fault: there is no such directory.
  Result<Catalog> catalog(int64_t now_ms) const;
  // The catalog's names, then those of backups that somebody has renamed or copied.
  Result<std::vector<std::string>> names(int64_t now_ms) const;
  // A fault names the file.
  Result<Backup> read(const std::string& name) const;
  Result<std::string> read(const BackupBlock& block) const;
  bool is_isolated() const;

  // Adds a block to `backup`. True: it was not there.
  Result<bool> put(std::string_view block, Backup& backup);
  // Records that the ACLs of top-level nodes protect the nodes below them. The next add() makes it durable.
  Status mark_isolated();
  // Lists it as the newest backup, durably.
  Status add(const Backup& backup);
  // Removes the blocks that put() has created since the last add().
  void discard();
  Status remove(const std::string& name) const;
  // Removes the blocks that no backup has. A fault, too, if a backup cannot be read: then none is removed.
  Status sweep() const;
  // Returns the clock reading that the last call stored, and stores `now_ms`. Needs no free space. Requires:
  // begin_writing() has succeeded.
  int64_t exchange_last_run(int64_t now_ms);

 private:
  std::string block_path(const std::string& name) const;

  Result<std::vector<std::string>> files() const;

  const std::string path_;
  std::vector<std::string> unlisted_;  // paths of blocks that no backup has yet
  int lock_ = -1;
};

}  // namespace paddock::client::shell
