// The etcd entry point: reads etcd's flags, variables or configuration file, and prepares the data directory
// (server/etcd_entry/member_layout.h) so that the server can start from an ordinary zoo.cfg.
//
// It writes nothing if a flag is wrong, if etcd has run in the directory, or if a server is using it. It
// moves, converts and forces data only after the server's checks of keys and ports have passed. Threads: the
// main thread, before the log is opened. Blocks.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "server/etcd_entry/start/etcd_member_dir.h"
#include "server/startup/image_directories.h"

namespace paddock {

struct EtcdStart {
  // If it is set, no server starts, and the help, the version or the error has been printed. The codes are
  // etcd's.
  std::optional<int> exit_code{};
  std::string config_file{};
  std::vector<std::string> ignored_flags{};
  std::vector<std::string> notices{};
  bool is_new_member = false;                // it has never served, and must stop if a peer is a real etcd
  std::optional<EtcdMemberDir> member{};     // for stamp_etcd_member()
  std::optional<ServerId> peer_with_data{};  // that has answered this empty member
  std::string root_password{};               // not in `config_file`, so that it is never written to disk
};

// `program` is argv[0]. Names such as etcd-3.7 count too.
bool is_etcd_program(std::string_view program);
EtcdStart prepare_etcd_start(const std::vector<std::string>& arguments);
// The directories that a start with these arguments would use. Changes nothing.
Result<ImageDirectories> etcd_directories(const std::vector<std::string>& arguments);
// Marks the directories as used, which must not precede their store. Requires: the store is open.
Status stamp_etcd_member(const EtcdMemberDir& member);
// Requires: the log is open.
void log_etcd_notices(const EtcdStart& start);

}  // namespace paddock
