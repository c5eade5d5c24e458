// What the commands for znodes say about etcd's keys, which they cannot see. Load statistics and the audit
// log show a key below /paddock-etcd, so users try that path, or the key itself.
#pragma once

#include <string>
#include <string_view>

#include "client/program/shell/shell.h"

namespace paddock::client::shell {

// Whether `path`, with the chroot of the session, is /paddock-etcd or lies below it.
bool is_etcd_path(const Shell& shell, std::string_view path);

// The change history never covers such a path, so this reports an error for one. Requires no session.
ExitCode check_history_covers(Shell& shell, std::string_view path);

// These ask the server whether it has an etcd keyspace. They require a session.

// Advice for an error at `path`, or nothing if `path` does not stand for etcd's keys.
std::string etcd_advice(Shell& shell, std::string_view path);
// A watch there would never fire, so this reports an error.
ExitCode check_watchable(Shell& shell, std::string_view path);
// Prints that the change history leaves out etcd's keys. For a result about "/", or without any node.
void note_history_lacks_etcd(Shell& shell, std::string_view path);
// Prints that a walk from "/" leaves them out. Only on a terminal, because scripts do this routinely.
void note_walk_lacks_etcd(Shell& shell, std::string_view root);

}  // namespace paddock::client::shell
