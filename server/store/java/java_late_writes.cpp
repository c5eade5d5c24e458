#include "server/store/java/java_late_writes.h"

#include <algorithm>

#include "server/store/java/java_export_note.h"
#include "server/store/java/java_kept_files.h"
#include "server/store/java/java_log.h"
#include "server/store/java/java_manifest.h"

namespace paddock::store {
namespace {

Fault late_write_fault(const std::string& path) {
  return make_fault(
      "{} has changed since the import: an Apache ZooKeeper server kept writing to this directory, and "
      "Paddock "
      "does not have those writes. Stop that server. To keep its writes, move the files of "
      "version-2.imported "
      "back into version-2 and start again. To discard them, move the directory of this file out of dataDir "
      "and dataLogDir. See docs/migrating.md#if-zookeeper-kept-writing-after-the-import",
      path);
}

struct LastJavaEntry {
  std::string path;  // of the newest log; empty if there is none
  Zxid zxid;         // of its last intact transaction; 0 if there is none
};

Result<LastJavaEntry> last_java_entry(Env& env, const JavaDirectories& java) {
  const auto logs = java_logs(env, java);
  if (!logs.ok()) return logs.fault();
  // The newest log has no transaction yet if ZooKeeper was killed right after it created the file.
  for (auto log = logs->rbegin(); log != logs->rend(); ++log) {
    Zxid last;
    const Status read = visit_java_log(env, log->path, INT32_MAX, [&last](const JavaLogEntry& entry) {
      last = std::max(last, entry.zxid);
      return ok_status();
    });
    if (!read.ok() && read.fault().kind == FaultKind::system) return read.fault();
    if (last != Zxid{}) return LastJavaEntry{log->path, last};
  }
  return LastJavaEntry{};
}

}  // namespace

Status expect_import_unchanged(Env& env, const JavaDirectories& java, const std::string& own_directory) {
  const auto read = read_import_record(env, own_directory);
  if (!read.ok()) return read.fault();
  const std::optional<ImportRecord>& record = *read;
  if (!record) return ok_status();
  const auto changed = find_java_change(env, kept_directories(env, java, *record), record->manifest);
  return changed.ok() && !changed->empty() ? late_write_fault(*changed) : ok_status();
}

Status adopt_unrecorded_import(Env& env, const JavaDirectories& java, const std::string& own_directory,
                               const Base& base, const Recovered& recovered) {
  if (base.number != 1) return ok_status();
  const auto recorded = env.exists(kImportedFile.in(own_directory));
  if (!recorded.ok()) return recorded.fault();
  if (*recorded) return ok_status();
  const JavaDirectories imported{java.data + kFirstImportSuffix, java.log + kFirstImportSuffix};
  const auto snapshots = java_snapshots(env, imported);
  const auto is_base = [&](const JavaFile& file) { return file.zxid == base.zxid; };
  if (!snapshots.ok() || std::none_of(snapshots->begin(), snapshots->end(), is_base)) return ok_status();
  const auto last = last_java_entry(env, imported);
  const auto manifest = read_java_manifest(env, imported);
  if (!last.ok() || !manifest.ok()) return ok_status();
  // The leader of a later epoch may have truncated uncommitted transactions from our copy.
  if (last->zxid > recovered.last_logged && last->zxid.epoch() >= recovered.epochs.current) {
    return late_write_fault(last->path);
  }
  return write_import_record(env, own_directory, {kFirstImportSuffix, kFirstImportSuffix, *manifest});
}

Status expect_no_log_beside_guard(Env& env, const JavaDirectories& java, const std::string& export_note) {
  const auto last = last_java_entry(env, java);
  if (!last.ok()) return last.fault();
  return last->zxid > last_exported(export_note) ? late_write_fault(last->path) : ok_status();
}

}  // namespace paddock::store
