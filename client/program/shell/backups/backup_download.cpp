#include "client/program/shell/backups/backup_download.h"

#include "client/program/shell/backups/block_cutter.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {

ExitCode download_backup(Shell& shell, AdminPort& port, BackupFolder* folder, tree::SnapshotReader& tree,
                         BackupDownload& download) {
  download = {};
  BlockCutter cutter([&](std::string_view block) {
    const auto is_new = folder->put(block, download.backup);
    if (is_new.ok() && *is_new) download.new_bytes += block.size();
    return is_new.ok() ? ok_status() : is_new.fault();
  });
  const auto is_storing = [&] { return folder != nullptr && !download.write_fault; };
  const auto note = [&](const Status& stored) {
    if (stored.ok()) return;
    download.write_fault = stored.fault();
    folder->discard();
  };
  uint64_t bytes = 0;
  PassingLine line;
  const ExitCode fetched = port.fetch_snapshot(download.backup.zxid, [&](std::string_view piece) {
    if (bytes == 0) download.backup.time_ms = clock_ms();  // after any wait for the rate limit
    bytes += piece.size();
    if (line.is_due()) line.show("downloaded " + mebibytes(bytes));
    if (const Status read = tree.add(piece); !read.ok())
      return shell.fail(ExitCode::refused, read.fault().message);
    if (is_storing()) note(cutter.add(piece));
    return ExitCode::ok;
  });
  if (fetched != ExitCode::ok) return fetched;
  if (const Status whole = tree.finish(); !whole.ok())
    return shell.fail(ExitCode::refused, whole.fault().message);
  if (is_storing()) note(cutter.finish());
  download.backup.nodes = tree.nodes();
  if (port.may_be_stale())
    shell.complain("The server has reached no quorum, so this backup can lack the latest writes");
  return ExitCode::ok;
}

std::string backup_text(int64_t time_ms, int64_t zxid) {
  return fmt::format("{} (zxid 0x{:x})", local_time_text(time_ms, "%Y-%m-%d %H:%M:%S"), zxid);
}

std::string mebibytes(uint64_t bytes) {
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / (1 << 20));
}

}  // namespace paddock::client::shell
