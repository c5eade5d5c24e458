// etcd restore --prefix: returns some of etcd's keys to an earlier revision, or to their state in a backup,
// with new puts and deletions.
//
// Invariants
// 1. Nothing is written before the whole plan is made and confirmed. The plan holds the values, so a
//    compaction cannot stop it afterwards.
// 2. A key is written only if it is in the plan and is still as the plan saw it.
// 3. The plan is the difference to the present keys, so the same command finishes an interrupted run.
// 4. Without --include-held, no key is written that has a lease or would get one.
#pragma once

#include "client/program/shell/command.h"

namespace paddock::client::tools {

inline constexpr shell::FlagSpec kPrefixFlag{"--prefix", "PREFIX",
                                             "restore only the keys with this prefix, as new puts"};
inline constexpr shell::FlagSpec kAllKeysFlag{"--all-keys", "", "as --prefix, for all keys"};
inline constexpr shell::FlagSpec kMissingKeysFlag{"--missing", "", "with --prefix: only create deleted keys"};
inline constexpr shell::FlagSpec kAllStepsFlag{
    "--all", "", "with --prefix: show every step, not only the first 20 of each kind"};

// Requires: kPrefixFlag or kAllKeysFlag is given.
shell::ExitCode restore_etcd_prefix(shell::Shell& shell, const shell::Arguments& arguments);

}  // namespace paddock::client::tools
