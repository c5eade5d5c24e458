// The flags that backup and restore share.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::shell {

inline constexpr FlagSpec kFromFlag{"--from", "DIR",
                                    "restore from a backup in DIR, or from an etcd snapshot file"};
inline constexpr FlagSpec kSkipHashCheckFlag{
    "--skip-hash-check", "", "accept a file without a checksum, such as etcd's member/snap/db"};
inline constexpr FlagSpec kAdminFlag{
    "--admin", "HOST:PORT", "the admin port, with https:// for TLS; default: the one that --server reports"};
inline constexpr FlagSpec kBumpRevisionFlag{"--bump-revision", "N", "raise etcd's revision by N more"};
inline constexpr FlagSpec kZnodesOnlyFlag{"--znodes-only", "", "with --from: leave etcd's keyspace as it is"};
inline constexpr FlagSpec kDataDirFlag{
    "--data-dir", "DIR", "with --from: restore offline, into the empty dataDir of a server that is stopped"};
inline constexpr FlagSpec kLockDelayFlag{
    "--lock-delay", "SECONDS", "with --data-dir: grant no new etcd lock for this long; default: 60"};
inline constexpr FlagSpec kIncludeHeldFlag{
    "--include-held", "", "also restore keys that a lease or a session holds; this can break locks"};
inline constexpr FlagSpec kAddReadersFlag{"--add-readers", "",
                                          "also restore an earlier ACL that lets more clients read"};
inline constexpr FlagSpec kAllowUnsavedFlag{
    "--allow-unsaved", "", "with --from: continue if the present data cannot be saved first"};
inline constexpr FlagSpec kLogDirFlag{"--log-dir", "DIR", "with --data-dir: that server's dataLogDir"};

}  // namespace paddock::client::shell
