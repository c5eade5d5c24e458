// The server command `sessions`: the user and the certificate of each ZooKeeper client of this server. `cons`
// cannot show them, because anyone may send it.
//
// The reply has the list `sessions`, with `session`, `address`, `user` and `certificate` (null, or `subject`,
// `issuer` and `expires_ms`). If the list is incomplete, `next` is the parameter `from` that continues it.
// With `first_to_expire=true`, the list has only the client whose certificate expires first, apart from the
// caller. With `most_watches=true`, it has only the client whose watches take the most memory.
//
// Threads: as in command_reports.h.
#pragma once

#include "protocol/base/ids.h"
#include "server/admin/command_reports.h"
#include "server/http/messages.h"

namespace paddock::admin {

// Requires Permission::see_sessions or see_everything of the caller. `own` is the caller's connection.
Report report_sessions(const ServerView& view, const http::Target& asked, const Caller& caller,
                       ConnectionId own);

}  // namespace paddock::admin
