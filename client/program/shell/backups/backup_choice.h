// BackupChoice: the backup that --from and --at select, for every command that restores one. --from names
// a directory of backups, or an etcd snapshot, which is converted in memory.
//
// Failure: a function that returns an exit code has reported the error to the shell.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/shell/backups/backup_folder.h"
#include "client/program/shell/shell.h"

namespace paddock::client::shell {

struct ConvertedFile {
  int64_t time_ms = 0;
  std::vector<std::string> blocks;  // of a snapshot in ZooKeeper's format
};
// The conversion needs the server's modules, which this one does not know.
using FileConverter = Result<ConvertedFile> (*)(Shell& shell, const Arguments& arguments);
void set_file_converter(FileConverter converter);

bool is_from_file(const Arguments& arguments);

// Whether `directory` reads as a URL, or as HOST:PATH does for scp and rclone.
bool looks_remote(std::string_view directory);
// Refuses such a name with `refusal`, or only warns if the directory exists.
ExitCode expect_local(Shell& shell, const std::string& directory, ExitCode refusal);

class BackupChoice {
 public:
  // Both must outlive it.
  BackupChoice(Shell& shell, const BackupFolder& folder) : shell_(shell), folder_(folder) {}

  // Selects the backup and tells the user which one it is. The other functions require its success.
  ExitCode choose(const Arguments& arguments);
  // Gives the verified blocks to `take`, in order. A fault of `take` counts as damage.
  ExitCode read(const std::function<Status(std::string_view block)>& take);
  Result<std::string> block(size_t index) const;
  ExitCode refuse_damaged(const Fault& fault);

  const std::string& name() const { return name_; }
  const Backup& backup() const { return backup_; }
  // Empty unless --at is a time or a zxid.
  const PastPoint& point() const { return point_; }

 private:
  ExitCode open(const std::string& name);
  ExitCode open_file(const Arguments& arguments);
  void mention_alternatives(const Catalog& catalog, const CatalogEntry& newest);

  Shell& shell_;
  const BackupFolder& folder_;
  PastPoint point_;
  std::string name_;
  Backup backup_;
  std::vector<std::string> file_blocks_;
};

// By this machine's clock. Nothing if the backup's time is in the future.
std::optional<int64_t> age_ms_of(const Backup& backup);

// The value of --bump-revision, or 0 without it.
Result<int64_t> revision_bump_of(const Arguments& arguments);

}  // namespace paddock::client::shell
