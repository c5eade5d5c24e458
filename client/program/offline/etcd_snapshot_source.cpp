#include "client/program/offline/etcd_snapshot_source.h"

#include <openssl/rand.h>

#include <filesystem>
#include <fstream>
#include <utility>

#include "client/program/shell/backups/flags.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/progress.h"
#include "protocol/etcd_snapshot/wal_reader.h"
#include "server/etcd/auth/auth_store.h"
#include "server/etcd/transfer/imported_nodes.h"
#include "server/recovery/context.h"
#include "server/store/java/java_snapshot_stream.h"
#include "server/store/snapshot/state_stream.h"
#include "znode/last_change.h"

namespace paddock::client::tools {
namespace {

// etcd acknowledges a write when it is in the WAL, and updates its database later.
Status compare_with_wal(shell::Shell& shell, const std::string& path,
                        const etcd_snapshot::SnapshotInfo& info) {
  std::error_code unknown;
  const std::filesystem::path parent = std::filesystem::canonical(path, unknown).parent_path();
  const std::string directory = parent.parent_path() / "wal";
  const auto wal = parent.filename() == "snap" ? etcd_snapshot::summarize_wal(directory)
                                               : make_fault("the file is not in member/snap");
  const int64_t missing = wal ? wal->writes_after(info.applied_index) : 0;
  // etcd 3.4 records its position only when a key changes, so the file may be complete.
  if (missing > 0 && info.etcd_version.starts_with("3.4.")) {
    shell.complain(fmt::format(
        "Warning: unless etcd was shut down cleanly, up to {} of its last writes are only in its write-ahead "
        "log (WAL), and are left out. To keep them, start etcd and use `etcdctl snapshot save`",
        missing));
    return ok_status();
  }
  if (missing > 0) {
    return make_fault(
        "{} lacks {} that etcd may have acknowledged, which only its write-ahead log (WAL) in {} holds. "
        "Start etcd on this directory, and use `etcdctl snapshot save`. To accept the loss, copy the file to "
        "another directory, and use the copy",
        path, missing == 1 ? "1 write" : fmt::format("{} writes", missing), directory);
  }
  if (wal && wal->is_complete) return ok_status();
  shell.complain(
      fmt::format("Warning: unless etcd was shut down cleanly, its last writes are only in its write-ahead "
                  "log (WAL), and "
                  "are left out. The WAL cannot be checked: {}",
                  wal ? "it has a malformed record" : wal.fault().message));
  return ok_status();
}

Result<std::unique_ptr<etcd_snapshot::SnapshotFile>> open_with_progress(const std::string& path,
                                                                        etcd_snapshot::Checksum checksum) {
  shell::Progress progress("records verified", 0);
  return etcd_snapshot::SnapshotFile::open(path, checksum, shell::interrupt::requested,
                                           [&] { progress.add(1); });
}

}  // namespace

bool is_etcd_snapshot(const std::string& path) {
  std::string head(etcd_snapshot::BoltFile::kSignatureBytes, '\0');
  std::ifstream(path, std::ios::binary).read(head.data(), static_cast<std::streamsize>(head.size()));
  return etcd_snapshot::BoltFile::has_signature(head);
}

Result<std::unique_ptr<etcd_snapshot::SnapshotFile>> open_etcd_snapshot(shell::Shell& shell,
                                                                        const shell::Arguments& arguments,
                                                                        const std::string& path) {
  using etcd_snapshot::Checksum;
  auto file = open_with_progress(
      path, arguments.has(shell::kSkipHashCheckFlag.name) ? Checksum::skipped : Checksum::required);
  if (!file || (*file)->summary().has_checksum) return file;
  const Status compared = compare_with_wal(shell, path, (*file)->summary().info);
  if (!compared) return compared.fault();
  return file;
}

Result<std::unique_ptr<znode::State>> load_etcd_snapshot(shell::Shell& shell,
                                                         const shell::Arguments& arguments) {
  const auto file = open_etcd_snapshot(shell, arguments, arguments.text(shell::kFromFlag.name));
  if (!file) return file.fault();
  const auto& summary = (*file)->summary();
  shell.complain(fmt::format("The etcd snapshot at revision {}: {} key{}, and no znodes",
                             summary.info.manifest.revision, summary.keys, summary.keys == 1 ? "" : "s"));
  if (summary.info.has_corruption_alarm)
    shell.complain("Warning: etcd had raised its CORRUPT alarm, so its members may hold different data");
  std::string secret(etcd::kTokenSecretBytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(secret.data()), static_cast<int>(secret.size())) != 1)
    return make_fault("OpenSSL cannot generate random bytes");
  const auto scan = [&](const etcd_snapshot::RecordVisitor& visit) { return (*file)->scan(visit); };
  return etcd::imported_state({summary.info.manifest, scan, WallTime{(*file)->modified_ms()}, secret},
                              recovery::options_for_any_tree());
}

Result<shell::ConvertedFile> convert_etcd_snapshot(shell::Shell& shell, const shell::Arguments& arguments) {
  const auto state = load_etcd_snapshot(shell, arguments);
  if (!state) return state.fault();
  shell::ConvertedFile converted;
  converted.time_ms = znode::last_change_ms((*state)->tree());
  store::JavaSnapshotStream stream;
  const Status streamed =
      store::stream_state(**state, quorum::SnapshotClosing::signature, [&](std::string_view piece) {
        converted.blocks.push_back(stream.add(piece, false));
        return ok_status();
      });
  if (!streamed) return streamed.fault();
  converted.blocks.push_back(stream.add({}, true));
  std::erase(converted.blocks, std::string());
  return converted;
}

}  // namespace paddock::client::tools
