// The paths of a member that is started with etcd's flags. As in etcd, all of its state is in `member`, which
// is the server's dataDir:
//
//   DATA_DIR/member/snap/db          a stamp with the layout's version, or the database of a new restore
//   DATA_DIR/member/wal/*.wal        the log of a restore, or a placeholder
//   DATA_DIR/member/etcd-entry       the translation of the flags, and notes (EntryFiles)
//   DATA_DIR/member/...              the files of every dataDir, such as the store and myid
//   DATA_DIR/fixtures                self-signed certificates, where etcd has them
//
// In the earlier layout, up to release 0.3.0, DATA_DIR was the dataDir, and `member` held only snap and wal.
//
// Threads: any. Only the last two functions read the disk, and none changes it.
#pragma once

#include <filesystem>
#include <string>

#include "server/store/directory/layout.h"

namespace paddock::etcd_entry {

inline constexpr const char* kMemberName = "member";
inline constexpr const char* kSnapName = "snap";
inline constexpr const char* kEtcdWalName = "wal";
inline constexpr const char* kEtcdWalExtension = ".wal";
inline constexpr const char* kEntryName = "etcd-entry";
// The name of kEntryName inside a quarantined store.
inline constexpr const char* kQuarantinedEntryName = "etcd-entry.aside";
inline constexpr const char* kMyIdName = "myid";

// The entry point's own files.
struct EntryFiles {
  std::string directory;

  std::string config() const { return directory + "/zoo.cfg"; }
  // Exists while every start has --force-new-cluster.
  std::string forced() const { return directory + "/forced"; }
  // The server writes it when the cluster has removed this member.
  std::string removed() const { return directory + "/removed"; }
  // The address of a peer at which a real etcd responded.
  std::string etcd_peer() const { return directory + "/found-etcd"; }
  // The name of a quarantine, from before its first rename until its data has returned.
  std::string move_note() const { return directory + "/moving"; }
  // Only in the earlier layout: the id of the last complete `member`, and the restore that was converted.
  std::string member_id() const { return directory + "/member-id"; }
  std::string restore_record() const { return directory + "/restored"; }
};

// `server_dir` is the server's dataDir.
inline EntryFiles entry_files(const std::string& server_dir) {
  return {server_dir + "/" + kEntryName};
}

inline std::string myid_in(const std::string& server_dir) {
  return server_dir + "/" + kMyIdName;
}

struct MemberLayout {
  std::string data_dir;  // --data-dir

  std::string member() const { return data_dir + "/" + kMemberName; }
  std::string store() const { return store::DataDirs{member()}.store().data; }
  std::string earlier_store() const { return store::DataDirs{data_dir}.store().data; }
  std::string snap() const { return member() + "/" + kSnapName; }
  std::string database() const { return snap() + "/db"; }
  // The database of a restore that has been converted.
  std::string restored_database() const { return snap() + "/db.restored"; }
  std::string wal() const { return member() + "/" + kEtcdWalName; }
  std::string first_wal() const { return wal() + "/0000000000000000-0000000000000000.wal"; }
  std::string fixtures(bool for_peers) const {
    return data_dir + "/fixtures/" + (for_peers ? "peer" : "client");
  }
};

// The layout of `data_dir`, or of its `member` if the image of release 0.3.0 has used a volume there as the
// data directory.
inline MemberLayout find_member_layout(const std::string& data_dir) {
  std::error_code unknown;
  const auto exists = [&](const std::string& path) { return std::filesystem::exists(path, unknown); };
  const MemberLayout outer{data_dir};
  const MemberLayout inner{outer.member()};
  const bool is_nested = exists(inner.member()) || exists(entry_files(inner.data_dir).member_id());
  return is_nested && !exists(outer.database()) ? inner : outer;
}

// The server's dataDir for a directory that a user has named. It differs only if that has a `member`.
inline std::string find_server_dir(const std::string& directory) {
  std::error_code unknown;
  const auto exists = [&](const std::string& path) { return std::filesystem::exists(path, unknown); };
  const MemberLayout layout = find_member_layout(directory);
  if (exists(layout.store())) return layout.member();
  const bool is_earlier = exists(layout.earlier_store()) || exists(entry_files(layout.data_dir).directory);
  return is_earlier || !std::filesystem::is_directory(layout.member(), unknown) ? layout.data_dir
                                                                                : layout.member();
}

}  // namespace paddock::etcd_entry
